//! The protocol. Only this module and its transport know the SDK.

use crate::answer::ToolResult;
use crate::arguments::ToolArguments;
use crate::catalogue::{INSTRUCTIONS, McpTool, TOOLS, ToolDescription};
use crate::session::AssistantSession;
use crate::transport::LineTransport;
use crate::{documents, proposals, reads};
use guardian_toolkit::exit;
use guardian_toolkit::failure::Failure;
use rmcp::model::{
    CallToolRequestParams, CallToolResponse, CallToolResult, ContentBlock, Implementation, JsonObject,
    ListToolsResult, PaginatedRequestParams, ServerCapabilities, ServerConfig, Tool, ToolAnnotations,
};
use rmcp::service::{RequestContext, ServerInitializeError};
use rmcp::{ErrorData, RoleServer, ServerHandler, ServiceExt as _};

struct McpServer(AssistantSession);

/// Serves one client, until it closes the standard input.
pub(crate) async fn serve(session: AssistantSession) -> Result<(), Failure> {
    let failed =
        |error: &dyn std::error::Error| Failure::new(exit::FAILED, format!("the MCP client: {error}"));
    match McpServer(session).serve(LineTransport::new()).await {
        Ok(running) => running.waiting().await.map(drop).map_err(|error| failed(&error)),
        Err(ServerInitializeError::ConnectionClosed(_)) => Ok(()),
        Err(error) => Err(failed(&error)),
    }
}

impl ServerHandler for McpServer {
    fn get_info(&self) -> ServerConfig {
        ServerConfig::new(ServerCapabilities::builder().enable_tools().build())
            .with_server_info(Implementation::new("guardian", env!("CARGO_PKG_VERSION")))
            .with_instructions(INSTRUCTIONS)
    }

    async fn list_tools(
        &self,
        _: Option<PaginatedRequestParams>,
        _: RequestContext<RoleServer>,
    ) -> Result<ListToolsResult, ErrorData> {
        let tool = |tool: &ToolDescription| {
            let annotations = match tool.tool {
                McpTool::Propose => ToolAnnotations::new().read_only(false).destructive(false),
                _ => ToolAnnotations::new().read_only(true),
            };
            Tool::new(tool.name, tool.description, tool.schema()).with_annotations(annotations)
        };
        Ok(ListToolsResult::with_all_items(TOOLS.iter().map(tool).collect()))
    }

    async fn call_tool(
        &self,
        request: CallToolRequestParams,
        _: RequestContext<RoleServer>,
    ) -> Result<CallToolResponse, ErrorData> {
        let unknown = || ErrorData::invalid_params(format!("there is no tool {}", request.name), None);
        let tool = TOOLS.iter().find(|tool| tool.name == request.name).ok_or_else(unknown)?;

        // A failure is a result too, so that the model reads it and can correct its call.
        let result = match Box::pin(self.answer(tool, request.arguments.unwrap_or_default())).await {
            Ok(answer) => CallToolResult::success(vec![ContentBlock::text(answer.to_string())]),
            Err(failure) => CallToolResult::error(vec![ContentBlock::text(failure.answer().to_string())]),
        };
        Ok(result.into())
    }
}

impl McpServer {
    async fn answer(&self, tool: &ToolDescription, given: JsonObject) -> ToolResult {
        let arguments = &ToolArguments::checked(tool, given)?;
        let project = &self.0.project().await?;
        match tool.tool {
            McpTool::Search => reads::search(project, arguments).await,
            McpTool::ReadConfig => documents::read_config(project, arguments).await,
            McpTool::History => reads::history(project, arguments).await,
            McpTool::Compare => reads::compare(project, arguments).await,
            McpTool::EvaluateFlag => reads::evaluate_flag(project, arguments).await,
            McpTool::RecentChanges => reads::recent_changes(project, arguments).await,
            McpTool::ExplainRollout => reads::explain_rollout(project, arguments).await,
            McpTool::Readers => reads::readers(project, arguments).await,
            McpTool::Preview => proposals::preview(project, arguments).await,
            McpTool::Propose => proposals::propose(project, arguments).await,
        }
    }
}
