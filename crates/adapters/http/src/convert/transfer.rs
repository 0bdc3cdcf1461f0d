//! The lines of export files, and the report of an import. Documents are passed unchanged, byte for byte.

use super::config::{layer_content, layer_mode};
use super::policy::{policy_rules, rules_body};
use super::schema::{mode_body, schema_mode};
use super::warning::warning_bodies;
use super::{document, invalid};
use crate::layer::layer_mode_body;
use crate::problem::{Code, Problem};
use crate::strict;
use application::{
    ConfigRecord, ContractRecord, Counts, EnvironmentRecord, ExportHeader, ExportLine, ExportRecord,
    ImportMode, ImportReport, PolicyRecord, ProtectionRecord, SchemaRecord, Totals, compact,
};
use domain::limits::{CONTRACT_BYTES_MAX, SCHEMA_BYTES_MAX, SECRETS_PER_CONFIG_MAX};
use domain::{
    Binding, ConfigKey, ConsumerName, Content, Description, EnvironmentName, LayerMode, ProjectName,
    Revision, SchemaName, SchemaVersion, SecretForm, SecretPlace,
};
use guardian_api::{
    BindingLine, ConfigLine, ContractLine, Document, EndLine, ExportLineBody, HeaderLine, ImportCountsBody,
    ImportReportBody, NewEnvironment, PolicyLine, SchemaLine,
};

/// The supported version of the file format.
const FORMAT: u32 = 1;

/// The content of a line.
pub(crate) enum LineContent {
    Header(ExportHeader),
    Record(ExportRecord),
    End(Totals),
}

/// Appends an item of an export as a line.
pub(crate) fn write_line(out: &mut Vec<u8>, item: &ExportLine) -> Result<(), Problem> {
    serde_json::to_writer(&mut *out, &line(item)).map_err(Problem::internal)?;
    out.push(b'\n');
    Ok(())
}

fn line(item: &ExportLine) -> ExportLineBody {
    match item {
        ExportLine::Header(header) => ExportLineBody::Export(HeaderLine {
            format: FORMAT,
            project: header.project.as_str().into(),
            environment: header.environment.as_ref().map(|name| name.as_str().into()),
            revision: header.revision.0,
            own: (header.own && header.environment.is_some()).then_some(true),
        }),
        ExportLine::Record(ExportRecord::Environment(record)) => {
            let description = &record.description;
            ExportLineBody::Environment(NewEnvironment {
                name: record.name.as_str().into(),
                base: record.base.as_ref().map(ToString::to_string),
                is_abstract: record.is_abstract.then_some(true),
                description: (!description.is_empty()).then(|| description.as_str().to_owned()),
                unprotected: record.is_unprotected.then_some(true),
            })
        }
        ExportLine::Record(ExportRecord::Schema(record)) => ExportLineBody::Schema(SchemaLine {
            name: record.name.as_str().into(),
            version: record.version.0,
            mode: mode_body(record.mode),
            schema: document(&record.schema),
            newest: record.newest,
        }),
        ExportLine::Record(ExportRecord::Config(record)) => ExportLineBody::Config(config_line(record)),
        ExportLine::Record(ExportRecord::Protection(record)) => protection_line(record),
        ExportLine::End(totals) => ExportLineBody::End(EndLine {
            environments: totals.environments,
            schemas: totals.schemas,
            configs: totals.configs,
        }),
    }
}

fn config_line(record: &ConfigRecord) -> ConfigLine {
    let (seals, secrets): (Vec<_>, Vec<_>) =
        record.content.secrets().iter().cloned().partition(|place| place.form == SecretForm::Marked);
    ConfigLine {
        environment: record.environment.as_str().into(),
        key: record.key.as_str().into(),
        schema: record.binding.as_ref().map(|binding| BindingLine {
            name: binding.schema.as_str().into(),
            version: binding.pinned.map(|version| version.0),
        }),
        inherit_schema: record.inherits_binding,
        mode: (record.mode != LayerMode::Replace).then(|| layer_mode_body(record.mode)),
        seals: seals.into_iter().map(|place| place.pointer).collect(),
        content: match record.mode {
            LayerMode::Hide => Document::from_checked("null".into()),
            LayerMode::Replace | LayerMode::Merge => document(&record.content.clone().with_secrets(secrets)),
        },
    }
}

fn protection_line(record: &ProtectionRecord) -> ExportLineBody {
    match record {
        ProtectionRecord::Contract(record) => ExportLineBody::Contract(ContractLine {
            environment: record.environment.as_str().into(),
            key: record.key.as_str().into(),
            consumer: record.consumer.to_string(),
            permanent: record.is_permanent,
            suspended: record.is_suspended,
            schema: document(&record.schema),
        }),
        ProtectionRecord::Policy(record) => ExportLineBody::Policy(Box::new(PolicyLine {
            environment: record.environment.as_str().into(),
            rules: rules_body(&record.rules),
        })),
    }
}

fn contract_record(line: &ContractLine) -> Result<ProtectionRecord, Problem> {
    Ok(ProtectionRecord::Contract(ContractRecord {
        environment: EnvironmentName::parse(&line.environment)?,
        key: ConfigKey::parse(&line.key)?,
        consumer: ConsumerName::parse(&line.consumer)?,
        schema: compact("schema", line.schema.as_str(), CONTRACT_BYTES_MAX)?,
        is_permanent: line.permanent,
        is_suspended: line.suspended,
    }))
}

fn policy_record(line: &PolicyLine) -> Result<ProtectionRecord, Problem> {
    let environment = EnvironmentName::parse(&line.environment)?;
    Ok(ProtectionRecord::Policy(Box::new(PolicyRecord { environment, rules: policy_rules(&line.rules)? })))
}

/// The document of a line, with its secrets and its seals.
fn line_content(line: &ConfigLine, mode: Option<LayerMode>) -> Result<Content, Problem> {
    if line.seals.len() > SECRETS_PER_CONFIG_MAX {
        return Err(invalid("seals", &format!("must have at most {SECRETS_PER_CONFIG_MAX} items")));
    }
    let content = layer_content("content", mode, Some(&line.content))?;
    let seals =
        line.seals.iter().map(|pointer| SecretPlace { pointer: pointer.clone(), form: SecretForm::Marked });
    let places = content.secrets().iter().cloned().chain(seals).collect();
    Ok(content.with_secrets(places))
}

/// Parses a line of a file.
pub(crate) fn read_line(text: &[u8]) -> Result<LineContent, Problem> {
    let line: ExportLineBody = strict::from_slice(text).map_err(|error| {
        let code = if error.is_data() { Code::InvalidBody } else { Code::InvalidJson };
        Problem::new(code, error.to_string())
    })?;

    Ok(match line {
        ExportLineBody::Export(header) if header.format != FORMAT => {
            return Err(invalid("export.format", &format!("must be {FORMAT}")));
        }
        ExportLineBody::Export(header) => LineContent::Header(ExportHeader {
            project: ProjectName::parse(&header.project)?,
            own: header.own.unwrap_or(header.environment.is_none()),
            environment: header.environment.map(|name| EnvironmentName::parse(&name)).transpose()?,
            revision: Revision(header.revision),
        }),
        ExportLineBody::Environment(line) => {
            LineContent::Record(ExportRecord::Environment(EnvironmentRecord {
                name: EnvironmentName::parse(&line.name)?,
                base: line.base.as_deref().map(EnvironmentName::parse).transpose()?,
                is_abstract: line.is_abstract.unwrap_or_default(),
                description: Description::parse(line.description.as_deref().unwrap_or_default())?,
                is_unprotected: line.unprotected.unwrap_or_default(),
            }))
        }
        ExportLineBody::Schema(line) => LineContent::Record(ExportRecord::Schema(SchemaRecord {
            name: SchemaName::parse(&line.name)?,
            version: numbered(line.version)?,
            mode: schema_mode(line.mode),
            schema: compact("schema", line.schema.as_str(), SCHEMA_BYTES_MAX)?,
            newest: line.newest,
        })),
        ExportLineBody::Config(line) => {
            let mode = line.mode.map(layer_mode);
            LineContent::Record(ExportRecord::Config(ConfigRecord {
                environment: EnvironmentName::parse(&line.environment)?,
                key: ConfigKey::parse(&line.key)?,
                binding: line.schema.as_ref().map(binding).transpose()?,
                inherits_binding: line.inherit_schema,
                mode: mode.unwrap_or_default(),
                content: line_content(&line, mode)?,
            }))
        }
        ExportLineBody::Contract(line) => {
            LineContent::Record(ExportRecord::Protection(contract_record(&line)?))
        }
        ExportLineBody::Policy(line) => LineContent::Record(ExportRecord::Protection(policy_record(&line)?)),
        ExportLineBody::End(EndLine { environments, schemas, configs }) => {
            LineContent::End(Totals { environments, schemas, configs })
        }
    })
}

fn binding(body: &BindingLine) -> Result<Binding, Problem> {
    let schema = SchemaName::parse(&body.name)?;
    Ok(Binding { schema, pinned: body.version.map(numbered).transpose()? })
}

fn numbered(version: u64) -> Result<SchemaVersion, Problem> {
    if version == 0 { Err(invalid("version", "must be at least 1")) } else { Ok(SchemaVersion(version)) }
}

fn counts_body(counts: Counts) -> ImportCountsBody {
    let Counts { created, updated, unchanged, deleted } = counts;
    ImportCountsBody { created, updated, unchanged, deleted }
}

pub(crate) fn import_answer(
    project: &ProjectName,
    mode: ImportMode,
    report: &ImportReport,
) -> ImportReportBody {
    ImportReportBody {
        project: project.to_string(),
        mode: match mode {
            ImportMode::Create => "create".to_owned(),
            ImportMode::Merge => "merge".to_owned(),
            ImportMode::Replace => "replace".to_owned(),
        },
        revision: report.revision.0,
        environments: counts_body(report.environments),
        schemas: counts_body(report.schemas),
        configs: counts_body(report.configs),
        contracts: counts_body(report.contracts),
        policies: counts_body(report.policies),
        warning_details: warning_bodies(&report.warnings),
    }
}
