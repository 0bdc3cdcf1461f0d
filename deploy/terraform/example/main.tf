# The project of one team, with `staging` and a protected `prod`. See docs/terraform.md.

terraform {
  required_version = ">= 1.11"

  required_providers {
    guardian = {
      source  = "guardian.example/guardian/guardian"
      version = "~> 0.6.0"
    }
  }
}

resource "guardian_project" "team" {
  name = var.name
}

resource "guardian_environment" "staging" {
  project = guardian_project.team.name
  name    = "staging"
}

resource "guardian_environment" "prod" {
  project = guardian_project.team.name
  name    = "prod"
}

resource "guardian_member" "team" {
  for_each = var.members

  project = guardian_project.team.name
  subject = each.key
  role    = each.value
}

resource "guardian_schema" "database" {
  project = guardian_project.team.name
  name    = "database"
  content = jsonencode({
    type       = "object"
    required   = ["host"]
    properties = { host = { type = "string", format = "hostname" } }
  })
}

resource "guardian_config" "database" {
  project     = guardian_project.team.name
  environment = guardian_environment.prod.name
  key         = "database"
  schema      = guardian_schema.database.name
  content     = jsonencode({ host = var.database_host })
}

resource "guardian_api_key" "application" {
  project      = guardian_project.team.name
  name         = "${var.name} in prod"
  permissions  = ["config:document:read", "fleet:instance:report"]
  environments = [guardian_environment.prod.name]
}

# The policy is created last, so the first apply needs no approval. It is destroyed first, so a destroy deletes nothing
# before its one approval.
resource "guardian_policy" "prod" {
  project     = guardian_project.team.name
  environment = guardian_environment.prod.name
  approvals   = 1
  automatic   = true
  min_plan = jsonencode({
    stages        = [{ percent = 5, bake_seconds = 60 }, { percent = 100, bake_seconds = 60 }]
    guard_seconds = 300
    untested      = "allow"
  })

  depends_on = [
    guardian_api_key.application,
    guardian_config.database,
    guardian_environment.staging,
    guardian_member.team,
  ]
}
