// The project of a row, on a page that lists several projects.
import type { ReactNode } from 'react';
import { Link } from 'wouter';
import { useIsAcrossProjects } from '../api/grants';
import { Icon } from '../ui/Icon';

export function ProjectLink({ project }: { project: string }): ReactNode {
  return (
    useIsAcrossProjects() && (
      <Link className="project-link" href={`/projects/${project}`}>
        <Icon name="folder" />
        {project}
      </Link>
    )
  );
}
