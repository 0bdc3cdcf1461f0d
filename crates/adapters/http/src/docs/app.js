// Shows the OpenAPI document: authentication, the operations by tag, and the schemas, with contents and a search.
// Other pages link to the anchors of operations (`#put_config`) and of schemas (`#schema-Config`).
"use strict";

const METHODS = ["get", "post", "put", "patch", "delete"];
const LIMITS = [
  "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties",
  "pattern", "format", "default",
];

// Creates an element. Text is inserted as text, never as markup.
function el(tag, attributes, ...children) {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes || {})) node.setAttribute(name, value);
  for (const child of children.flat(Infinity)) if (child !== null && child !== undefined) node.append(child);
  return node;
}

function code(text) {
  return el("code", {}, text);
}

function joined(parts, separator) {
  return parts.map((part, at) => (at === 0 ? part : [separator, part]));
}

// A description, in which backticks enclose code.
function inline(text) {
  return (text || "").split("`").map((part, at) => (at % 2 === 1 ? code(part) : part));
}

// A description with paragraphs and lists.
function prose(text) {
  return (text || "").split("\n\n").filter(Boolean).map((block) => {
    const [start, ...items] = ("\n" + block).split("\n- ");
    return [
      start.trim() ? el("p", {}, inline(start)) : null,
      items.length ? el("ul", {}, items.map((item) => el("li", {}, inline(item)))) : null,
    ];
  });
}

function table(head, rows) {
  if (!rows.length) return null;
  return el("div", { class: "table" }, el("table", {},
    el("thead", {}, el("tr", {}, head.map((text) => el("th", {}, text)))),
    el("tbody", {}, rows.map((cells) => el("tr", {}, cells.map((cell) => el("td", {}, cell)))))));
}

function example(value) {
  if (value === undefined) return null;
  return el("pre", {}, typeof value === "string" ? value : JSON.stringify(value, null, 2));
}

function alternatives(schema) {
  return schema.oneOf || schema.anyOf || [];
}

// The values that a schema allows, if it names them.
function values(schema) {
  const all = schema.const === undefined ? schema.enum || [] : [schema.const];
  return all.map((value) => code(typeof value === "string" ? value : JSON.stringify(value)));
}

// The type of a schema in one line, with links to the schemas that it names.
function typeOf(schema) {
  if (!schema) return null;
  if (schema.$ref) {
    const name = schema.$ref.split("/").pop();
    return el("a", { href: "#schema-" + name }, name);
  }
  if (alternatives(schema).length) return joined(alternatives(schema).map(typeOf), " or ");
  if (schema.allOf) return joined(schema.allOf.map(typeOf), " and ");
  if (values(schema).length) return joined(values(schema), " or ");

  const types = [].concat(schema.type || "any JSON value").map((type) => {
    if (type === "array") return ["list of ", typeOf(schema.items || {})];
    const isMap = type === "object" && typeof schema.additionalProperties === "object";
    return isMap ? ["map of ", typeOf(schema.additionalProperties)] : type;
  });
  const limits = LIMITS.filter((name) => schema[name] !== undefined).map((name) => name + " " + schema[name]);
  return [joined(types, " or "), limits.length ? el("small", {}, " (" + limits.join(", ") + ")") : null];
}

// The description of a member that may be `null` is in its other alternative.
function meaning(part) {
  const text = part.description || alternatives(part).map((one) => one.description).filter(Boolean).join(" ");
  return inline(text);
}

function bodies(content) {
  return Object.entries(content || {}).map(([type, media]) =>
    el("div", {}, code(type), " ", typeOf(media.schema), example(media.example)));
}

function parameters(operation) {
  const rows = (operation.parameters || []).map((one) => [
    code(one.name), one.in + (one.required ? ", required" : ""), typeOf(one.schema), meaning(one),
  ]);
  return table(["Parameter", "In", "Type", "What"], rows);
}

function answers(operation) {
  const rows = Object.entries(operation.responses || {}).map(([status, answer]) => [
    status, inline(answer.description), bodies(answer.content),
  ]);
  return table(["Status", "What", "Body"], rows);
}

function showOperation(path, method, operation) {
  const body = operation.requestBody;
  const signIn = el("a", { href: "#section-authentication" }, "authentication");
  return el("details", { id: operation.operationId },
    el("summary", {},
      el("span", { class: "method" }, method.toUpperCase()), " ", code(path), " ", inline(operation.summary)),
    prose(operation.description),
    el("p", {},
      "Its id is ", el("a", { href: "#" + operation.operationId }, code(operation.operationId)), ". ",
      operation.security?.length === 0 ? "It needs no sign-in." : ["It needs ", signIn, "."]),
    parameters(operation),
    body ? [el("h3", {}, "Body"), prose(body.description), bodies(body.content)] : null,
    el("h3", {}, "Answers"), answers(operation));
}

function showAlternatives(schema, schemas) {
  const { propertyName, mapping = {} } = schema.discriminator || {};
  const items = alternatives(schema).map((one) => {
    const tag = Object.keys(mapping).find((value) => mapping[value] === one.$ref);
    const target = schemas[(one.$ref || "").split("/").pop()] || {};
    return el("li", {},
      typeOf(one),
      tag ? [", if ", code(propertyName), " is ", code(tag)] : null,
      one.title ? [", for ", code(one.title)] : null,
      ". ", inline(one.description || target.description));
  });
  return items.length ? [el("p", {}, "One of these:"), el("ul", {}, items)] : null;
}

function showSchema(name, schema, schemas) {
  const parts = [schema, ...(schema.allOf || [])];
  const required = parts.flatMap((part) => part.required || []);
  const rows = parts.flatMap((part) => Object.entries(part.properties || {})).map(([field, value]) => [
    code(field), required.includes(field) ? "always" : "optional", typeOf(value), meaning(value),
  ]);
  const isComposed = rows.length > 0 || schema.allOf || alternatives(schema).length > 0;
  return el("details", { id: "schema-" + name },
    el("summary", {}, code(name), " ", inline(schema.description)),
    parts.filter((part) => part.$ref).map((part) => el("p", {}, "All members of ", typeOf(part), ".")),
    showAlternatives(schema, schemas),
    isComposed ? null : el("p", {}, schema.enum ? "Values: " : "Type: ", typeOf(schema)),
    table(["Member", "Presence", "Type", "What"], rows),
    example(schema.example));
}

function showAuthentication(schemes) {
  const form = (scheme) => {
    if (scheme.type === "http") return "Authorization: Bearer <credential>";
    return scheme.in === "cookie" ? `Cookie: ${scheme.name}=<token>` : `${scheme.name}: <key>`;
  };
  const rows = Object.entries(schemes).map(([name, scheme]) => [name, code(form(scheme)), inline(scheme.description)]);
  const link = (id) => el("a", { href: "#" + id }, code(id));
  return [
    el("p", {}, "Send one of these headers with each request. A credential never belongs in a URL."),
    table(["Scheme", "Header", "What"], rows),
    el("p", {},
      "A program gets its key from ", link("create_api_key"), ", and a user gets a token from ", link("login"), ". ",
      inline("Without a valid credential the answer is 401 `unauthenticated`, and without the permission 403 `forbidden`.")),
  ];
}

// The operation with the shared parameters and responses in place of the references to them.
function resolved(api, operation) {
  const inPlace = ({ $ref, ...own }) => {
    const [, , kind, name] = $ref?.split("/") ?? [];
    return { ...api.components[kind]?.[name], ...own };
  };
  const responses = Object.entries(operation.responses).map(([status, answer]) => [status, inPlace(answer)]);
  return { ...operation, parameters: operation.parameters?.map(inPlace), responses: Object.fromEntries(responses) };
}

function operationsOf(api, tag) {
  return Object.entries(api.paths).flatMap(([path, item]) =>
    METHODS.filter((method) => item[method]?.tags?.includes(tag))
      .map((method) => showOperation(path, method, resolved(api, item[method]))));
}

function show(api) {
  const { schemas, securitySchemes } = api.components;
  const section = (name, ...children) => el("section", { id: "section-" + name }, el("h2", {}, name), children);
  const sections = [
    section("introduction", prose(api.info.description)),
    section("authentication", showAuthentication(securitySchemes)),
    ...api.tags.map((tag) => section(tag.name, prose(tag.description), operationsOf(api, tag.name))),
    section("bodies", Object.entries(schemas).map(([name, schema]) => showSchema(name, schema, schemas))),
  ];

  const field = el("input", { id: "search-field", type: "search", "aria-label": "Search", placeholder: "Search" });
  field.addEventListener("input", () => {
    search(field.value);
    window.scrollTo(0, 0);
  });
  const contents = sections.map((one) => el("li", {}, el("a", { href: "#" + one.id }, one.firstChild.textContent)));
  document.body.prepend(el("nav", { "aria-label": "Contents" },
    field, el("p", { id: "search-count", role: "status" }), el("ul", {}, contents)));

  document.getElementById("main").replaceChildren(el("h1", {}, api.info.title + " " + api.info.version), ...sections);
  openTarget();
}

// Shows only the operations and schemas that contain every word of the query.
function search(query) {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  let found = 0;
  for (const section of document.querySelectorAll("section")) {
    const before = found;
    for (const entry of section.querySelectorAll("details")) {
      const text = entry.textContent.toLowerCase();
      entry.hidden = !words.every((word) => text.includes(word));
      if (!entry.hidden) found += 1;
    }
    section.hidden = words.length > 0 && found === before;
  }
  document.getElementById("search-count").textContent = words.length ? `${found} found` : "";
}

// Opens the element that the URL's fragment names and scrolls to it. The browser could not, because the element did not
// exist when the page loaded, or because a search hides it.
function openTarget() {
  const target = document.getElementById(decodeURIComponent(location.hash.slice(1)));
  if (!target) return;
  if (target.closest("[hidden]")) {
    document.getElementById("search-field").value = "";
    search("");
  }
  target.open = true;
  target.scrollIntoView();
}

window.addEventListener("hashchange", openTarget);
// A link to the present fragment causes no `hashchange`.
document.addEventListener("click", (event) => {
  if (event.target.closest("a")?.hash === location.hash) openTarget();
});

fetch("docs/openapi.json")
  .then((answer) => answer.json())
  .then(show)
  .catch((error) => document.getElementById("main").append(el("p", {}, "The document could not be shown: " + error)));
