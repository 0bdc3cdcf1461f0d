# Settings for the Go client of openapi-generator; see docs/api.md#generate-a-client. It names the constructor of `Project`
# `NewProject`, so a schema with such a name needs another one in Go.
modelNameMappings:
  NewApiKey: ApiKeyCreation
  NewApproval: ApprovalCreation
  NewChangeRequest: ChangeRequestCreation
  NewComment: CommentCreation
  NewEnvironment: EnvironmentCreation
  NewInvitation: InvitationCreation
  NewJoinToken: JoinTokenCreation
  NewMember: MemberCreation
  NewProject: ProjectCreation
  NewSecurityKey: SecurityKeyCreation
  NewTrustRule: TrustRuleCreation
  NewUser: UserCreation
  NewWebhook: WebhookCreation
