/* Places the code that an agent runs first, and all other code after it.

   An agent runs 1.5 MB of the program. But Linux maps the neighbours of every page that is used, so scattered
   functions make half of the program resident. This order saves an agent 3 MB (scripts/bench-agents).

   The patterns match mangled names, and the first match counts. A wrong or missing pattern only costs memory. */
SECTIONS {
  /* Identical destructors are merged, so the agent may run a destructor that is named after a server type. */
  .text.drop : { *(.text.*drop_in_place*) }
  .text.server : {
    *(.text.*adapter_* .text.*application* .text.*domain* .text.*_ZN8guardian* .text.*guardian..*)
    *(.text.*axum* .text.*imbl* .text.*jsonschema* .text.*moka* .text.*object_store* .text.*openraft*
      .text.*opentelemetry* .text.*redb* .text.*referencing* .text.*regex* .text.*rmp_serde* .text.*sqlite3*
      .text.*sqlx* .text.*tonic* .text.*tracing* .text.*utoipa* .text.*ZSTD*)
  }
  /* An agent runs these only with TLS, templates or YAML. */
  .text.optional : {
    *(.text.*aws_lc* .text.*rustls* .text.*_ZN2h2* .text.*h2..*)
    *(.text.*minijinja*)
    *(.text.*yaml*)
  }
} INSERT AFTER .text;
