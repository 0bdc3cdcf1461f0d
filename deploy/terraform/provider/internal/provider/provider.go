// Package provider has the resources. Each is a [kind] in a file of its own, and all share one [lifecycle].
package provider

import (
	"cmp"
	"context"
	"os"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"guardian.example/terraform-provider-guardian/internal/client"
)

const defaultWaitTimeout = "10m"

type guardianProvider struct {
	version string
}

// New returns the factory of the provider.
func New(version string) func() provider.Provider {
	return func() provider.Provider { return guardianProvider{version} }
}

func (p guardianProvider) Metadata(_ context.Context, _ provider.MetadataRequest, response *provider.MetadataResponse) {
	response.TypeName = "guardian"
	response.Version = p.version
}

func (guardianProvider) Schema(_ context.Context, _ provider.SchemaRequest, response *provider.SchemaResponse) {
	attributes := connectionAttributes()
	attributes["wait_timeout"] = schema.StringAttribute{
		Optional: true,
		Description: "How long to wait for each change request, with its rollout, such as `0s` or `2h`. " +
			"That includes the guard, unless the policy is automatic. " +
			"Default: `" + defaultWaitTimeout + "`.",
	}
	response.Schema = schema.Schema{
		Description: "The connection to one cluster. `token`, `token_file` and `trust_rule` exclude each other, " +
			"and each overrides the variables of all three.",
		Attributes: attributes,
	}
}

func (guardianProvider) Configure(ctx context.Context, request provider.ConfigureRequest, response *provider.ConfigureResponse) {
	block := valuesOf(ctx, request.Config)
	waitTimeout, err := client.ParseDuration(cmp.Or(textOf(block["wait_timeout"]), defaultWaitTimeout))
	if err != nil {
		response.Diagnostics.AddAttributeError(path.Root("wait_timeout"), "Invalid wait_timeout", err.Error())
		return
	}

	connection, err := connect(block, os.Getenv)
	if err != nil {
		response.Diagnostics.AddError("Cannot connect to Guardian", err.Error())
		return
	}
	response.ResourceData = &cluster{client: connection, waitTimeout: waitTimeout}
	response.DataSourceData = connection
}

func (guardianProvider) Resources(context.Context) []func() resource.Resource {
	return []func() resource.Resource{
		projectKind.newResource,
		environmentKind.newResource,
		policyKind.newResource,
		roleKind.newResource,
		memberKind.newResource,
		apiKeyKind.newResource,
		trustRuleKind.newResource,
		webhookKind.newResource,
		schemaKind.newResource,
		configKind.newResource,
	}
}

func (guardianProvider) DataSources(context.Context) []func() datasource.DataSource {
	return []func() datasource.DataSource{func() datasource.DataSource { return &configSource{} }}
}
