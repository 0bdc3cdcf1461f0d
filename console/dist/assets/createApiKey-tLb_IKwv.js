import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{b as t,y as n}from"./libraries-BGDtMiLa.js";import{J as te,K,_,_t as h,a,ct as c,et as d,i,l,m,n as g,nt as f,o,p,q,v,wt as b,y}from"./states-CYbbcB_h.js";import{i as x}from"./layout-BXHvx4WH.js";import{i as S}from"./names-D120pAVS.js";import{p as C,s}from"./format-D3_aoaPU.js";/* empty css              */import{E}from"./index-B6jb0cHm.js";import{o as T,t as ee}from"./fields-S04F48T6.js";import{c as r,l as ne,n as D,o as O,s as k,t as A,u as re}from"./PermissionFields-_CXz_0Jb.js";import{t as j}from"./ShownOnce-ka5l4Fyj.js";var M=e(t(),1),N=n();function P(e){if(e){let t=`/projects/{project}/api-keys/{api_key}`;return{list:b(`get`,`/projects/{project}/api-keys`,{path:{project:e}}),create:t=>b(`post`,`/projects/{project}/api-keys`,{path:{project:e},body:t}),grant:(n,r)=>b(`post`,`${t}/permissions`,{path:{project:e,api_key:n},body:r}),rotate:(n,r)=>b(`post`,`${t}/rotate`,{path:{project:e,api_key:n},query:r}),revoke:n=>b(`delete`,t,{path:{project:e,api_key:n}})}}return{list:b(`get`,`/api-keys`),create:({permissions:e=[],...t})=>b(`post`,`/api-keys`,{body:{...t,permissions:e}}),grant:(e,t)=>b(`post`,`/api-keys/{platform_key}/permissions`,{path:{platform_key:e},body:t}),rotate:(e,t)=>b(`post`,`/api-keys/{platform_key}/rotate`,{path:{platform_key:e},query:t}),revoke:e=>b(`delete`,`/api-keys/{platform_key}`,{path:{platform_key:e}})}}var F=`change:request:propose`;function ie(e){let t=te(e??``).some(({permissions:e})=>e.includes(F)),n=f({project:e})(F);return!!e&&(!n||t)}function ae(){return N.jsx(y,{label:`Expires`,name:`days`,options:[[``,`In 30 days`],[`7`,`In 7 days`],[`1`,`In a day`]]})}function oe(){return N.jsx(o,{children:`An assistant’s key reads and proposes where you can, and reads no secrets. Nothing that it proposes goes live until a person confirms it. That limits only the key: an assistant that can read your sign-in can do all that you can.`})}var I=`0.6.0`,L=`The SDK is in no registry, so never install it by name. Set GUARDIAN to the path of a clone of Guardian.`,R=`mvn -f "$GUARDIAN/sdks/java" install -DskipTests`,z=JSON.stringify,B=e=>`<dependency>
  <groupId>guardian.config</groupId>
  <artifactId>${e}</artifactId>
  <version>${I}</version>
</dependency>`;function V({server:e,project:t,environment:n}){let r=[`GUARDIAN_SERVER=${e}`,`GUARDIAN_PROJECT=${t}`,`GUARDIAN_ENVIRONMENT=${n}`];return`${C([`export`,...r])}
printf 'Paste the API key: '; read -rs GUARDIAN_TOKEN; export GUARDIAN_TOKEN; echo`}var H={curl:function({server:e,project:t,environment:n,key:r,hasSecrets:K}){let _=`${e}/api/v1/projects/${t}/environments/${n}/configs/${encodeURIComponent(r)}/content${K?`?reveal=true`:``}`;return{note:`This reads the document once. It does not report, so it is no instance and takes no part in rollouts.`,parts:{Run:`${C([`curl`,`-sS`,`--fail-with-body`,_])} -H "Authorization: Bearer $GUARDIAN_TOKEN"`}}},Go:function({key:e,service:t}){let n=`package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"

	"guardian.example/guardian"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	g, err := guardian.Open(ctx, guardian.Service(${z(t)}), guardian.Key(${z(e)}))
	if err != nil {
		log.Fatal(err)
	}
	defer g.Close()
	// With a struct in place of any, a change that does not fit is rejected.
	config, err := guardian.Bind[any](g, ${z(e)})
	if err != nil {
		log.Panic(err)
	}
	config.OnChange(func(next any) error {
		log.Println(next)
		return nil
	})
	log.Println(config.Get())
	<-ctx.Done()
}`;return{note:`It needs Go 1.25, and a module of your own. ${L}`,parts:{Install:`go mod edit -require guardian.example/guardian@v${I} -replace "guardian.example/guardian=$GUARDIAN/sdks/go"`,"main.go":n,Run:`go run .`}}},Python:function({key:e,service:t}){let n=`import signal
import sys
import time
from guardian_config import open_guardian

# A normal exit reports the shutdown, so the instance does not count as lost.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
guardian = open_guardian(service=${z(t)}, keys=[${z(e)}])
# With a dataclass or a pydantic model, a change that does not fit is rejected.
config = guardian.bind(${z(e)}, lambda document: document)
while True:
    print(config.get(), flush=True)
    time.sleep(5)`;return{note:`It needs Python 3.10. ${L}`,parts:{Install:`pip install "$GUARDIAN/sdks/python"`,"app.py":n,Run:`python3 app.py`}}},Node:function({key:e,service:t}){let n=`import { openGuardian } from "guardian-config-sdk";

const guardian = await openGuardian({ service: ${z(t)}, keys: [${z(e)}] });
// With a schema of zod or Valibot, a change that does not fit is rejected.
const config = await guardian.bind(${z(e)}, (document) => document);
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => guardian.close().then(() => process.exit()));
}
console.log(config.get());
setInterval(() => console.log(config.get()), 5000);`;return{note:`It needs Node 20. ${L} The first installation can take minutes.`,parts:{Install:`npm install --install-links "$GUARDIAN/sdks/node"`,"app.mjs":n,Run:`node app.mjs`}}},Java:function({key:e,service:t}){let n=`import guardian.config.*;

public class Main {
  public static void main(String[] args) throws Exception {
    Guardian guardian = Guardian.builder().service(${z(t)}).keys(${z(e)}).open();
    // With a record in place of Object, a change that does not fit is rejected.
    Live<Object> config = guardian.bind(${z(e)}, Object.class);
    config.onChange(next -> System.out.println(next));
    System.out.println(config.get());
    Thread.currentThread().join();
  }
}`;return{note:`It needs Java 17. ${L}`,parts:{Install:R,"In pom.xml":B(`guardian-sdk`),"Main.java":n,Run:`mvn -q dependency:copy-dependencies && java -cp 'target/dependency/*' Main.java`}}},"Spring Boot":function({project:e,environment:t,key:n,service:r}){return{note:`This is for Spring Boot 3; Boot 4 needs guardian-spring-boot4-starter. Only Live values follow a change; @Value keeps its first one. ${L}`,parts:{Install:R,"In pom.xml":B(`guardian-spring-boot-starter`),"In application.properties":`spring.application.name=${r}
spring.config.import=guardian:${e}/${t}/${n}`,"In a configuration class":`// Name the fields of your document.
@ConfigurationProperties
record Settings(String greeting) {}

@Bean
Live<Settings> settings(LiveProperties properties) {
  return properties.bind(Settings.class);
}`}}},Rust:function({key:e,service:t}){let n=`use guardian_client::Guardian;
use tokio::signal::unix::{SignalKind, signal};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let guardian = Guardian::builder().service(${z(t)}).key(${z(e)}).open().await?;
    // With a struct in place of Value, a change that does not fit is rejected.
    let config = guardian.bind::<serde_json::Value>(${z(e)}).await?;
    config.on_change(|next| {
        println!("{next}");
        Ok::<(), String>(())
    });
    println!("{}", config.get());
    tokio::select! {
        _ = terminate.recv() => {}
        result = tokio::signal::ctrl_c() => result?,
    }
    guardian.close().await;
    Ok(())
}`;return{note:`The signals are those of Unix. ${L}`,parts:{Install:`cargo add guardian-client --path "$GUARDIAN/crates/client"
cargo add serde_json tokio --features tokio/full`,"src/main.rs":n,Run:`cargo run`}}},Agent:function({server:e,project:t,environment:n,key:r,service:K}){return{note:`The agent is part of the program guardian. It keeps a file current, so your application needs no library.`,parts:{"agent.toml":`[context]
servers = [${z(e)}]
project = ${z(t)}
environment = ${z(n)}

[instance]
service = ${z(K)}

[[file]]
key = ${z(r)}
path = "config.json"`,Run:`guardian agent --config agent.toml`}}}},U={Pipeline:function(){return{note:`The folder config holds the project. In your CI system, store the API key as the secret GUARDIAN_TOKEN.`,parts:{"Once, and commit the folder":`guardian pull -f config`,"For a pull request":`guardian plan -f config`,"After a merge":`guardian apply -f config --yes`}}},...H,Browser:function({server:e,project:t,environment:n}){return{note:`Give an OFREP provider of OpenFeature this URL, and the API key as its bearer token.`,parts:{"Base URL":`${e}/compat/ofrep/${t}/${n}`}}}},W=200;function G({tool:e,target:t}){let{note:n,parts:r}=U[e](t),K=e===`Browser`?r:{"In your shell":V(t),...r};return N.jsxs(N.Fragment,{children:[N.jsx(`p`,{className:`muted`,children:n}),Object.entries(K).map(([e,t])=>N.jsx(m,{label:e,text:t},t))]})}function u({project:e,apiKey:t,tool:n,environments:r}){let[K,_]=M.useState({environment:``,key:``}),c=r.find(e=>e===K.environment)??r[0]??``,i=n!==`Pipeline`&&n!==`Browser`,l=b(`get`,`/projects/{project}/environments/{environment}/configs`,{path:{project:e,environment:c},query:{prefix:t?.key_prefixes??void 0,page_size:W}}),m=d(i?l:void 0),f=m.data?.body.items??[],p=f.find(({key:e})=>e===K.key)??f[0],q=d(p&&b(`get`,`/projects/{project}/environments/{environment}/configs/{key}`,{path:{project:e,environment:c,key:p.key}})),v=m.error??q.error,x={server:h.slice(0,-1),project:e,environment:c,key:p?.key??`${t?.key_prefixes?.[0]??`app.`}settings`,service:S(t?.name??``)||`my-app`,hasSecrets:!!q.data?.body.secrets?.length},C=e=>!!t&&!t.permissions.includes(e),s=[!p&&`The lines read ${x.key} as an example. They fail until ${c} has that config.`,x.hasSecrets&&(!t||C(`config:secret:read`))&&`${x.key} has secret values. The lines work only with an API key that may read secret values.`,n!==`curl`&&C(`fleet:instance:report`)&&`This API key may not report, so the application is not in the fleet and takes no part in rollouts.`];return N.jsxs(N.Fragment,{children:[N.jsxs(`div`,{className:`filters`,children:[n!==`Pipeline`&&N.jsx(y,{label:`Environment`,options:r,value:c,onChange:e=>_({...K,environment:e.target.value})}),p&&N.jsx(y,{label:m.data?.body.next_page_token?`Config (the first ${f.length})`:`Config`,options:f.map(({key:e})=>e),value:p.key,onChange:e=>_({...K,key:e.target.value})})]}),v&&N.jsx(g,{error:v}),m.data&&s.filter(Boolean).map(e=>N.jsx(o,{tone:`warn`,children:e},String(e))),m.isLoading||q.isLoading?N.jsx(a,{}):N.jsx(G,{tool:n,target:x})]})}function w({project:e,apiKey:t}){let n=function(e){let t=(...t)=>t.some(t=>e.includes(t)),n=t(`config:document:read`);return[...n&&t(`config:document:write`,`change:request:propose`)?[`Pipeline`]:[],...n?Object.keys(H):[],...t(`config:flag:evaluate`)?[`Browser`]:[]]}(t?.permissions??[`config:document:read`]),[r,_]=M.useState(n[0]),h=M.useId(),a=K(e),c=t?.environments,d=x(q(e),M.use(v)).filter(({name:e,abstract:t})=>c?.includes(e)??!t).toSorted((e,t)=>Number(!!e.abstract)-Number(!!t.abstract)).map(({name:e})=>e);return r?N.jsxs(`div`,{className:`stack connect`,children:[N.jsxs(`fieldset`,{children:[N.jsx(`legend`,{children:`Connect with`}),N.jsx(`div`,{className:`row`,children:n.map(e=>N.jsxs(`label`,{className:`choice`,children:[N.jsx(`input`,{type:`radio`,name:h,checked:e===r,onChange:()=>_(e)}),e]},e))})]}),N.jsx(i,{query:a,children:()=>d.length>0?N.jsx(u,{project:e,apiKey:t,tool:r,environments:d}):N.jsx(o,{tone:`warn`,children:`There is no environment that an application could read. Add one first.`})})]}):null}function J({project:e,limits:t={},isCredential:n}){let r=K(e),h=q(e),[a,c]=M.useState(),d=a??t.environments??`all`,l=d===`all`?[]:d,m=h.map(({name:e})=>e),g=h.filter(e=>e.abstract).map(({name:e})=>e);return N.jsxs(N.Fragment,{children:[N.jsxs(`fieldset`,{className:`scope`,children:[N.jsx(`legend`,{children:`Environments`}),N.jsxs(`div`,{className:`row`,children:[N.jsx(p,{label:`All environments`,name:`everywhere`,checked:d===`all`,onChange:e=>c(e.target.checked?`all`:[])}),[...new Set([...m,...t.environments??[]])].map(e=>N.jsx(p,{label:r.data&&!m.includes(e)?`${e} (does not exist)`:e,name:`environments`,value:e,checked:l.includes(e),onChange:t=>c(t.target.checked?[...l,e]:l.filter(t=>t!==e))},e))]}),N.jsx(i,{query:r,children:()=>d===`all`&&N.jsxs(`small`,{children:[`That includes later ones.`,n&&g.length>0&&` To read ${g.join(`, `)} itself, choose environments by name.`]})})]}),N.jsx(_,{label:`Only keys with these prefixes`,name:`prefixes`,defaultValue:t.key_prefixes?.join(`, `),hint:`The start of a config's key, such as checkout. Separated by commas. Empty for all.`})]})}function Y({text:e,all:t}){let n=e(`everywhere`)?void 0:t(`environments`),r=s(e(`prefixes`));if(n?.length===0)throw Error(`Choose at least one environment, or all of them.`);let K=r?.find(e=>/[^\w.:@+~/-]/.test(e));if(K)throw Error(`No key starts with "${K}". A prefix has letters, digits and . _ : @ + ~ - /, and no *.`);return{environments:n,key_prefixes:r}}var se=864e5,X=`config:secret:read`,Z={"A service":[`Reads configs and flags, and reports what it runs, so that it takes part in rollouts.`,r],"A pipeline":[`Changes and deletes configs, adds schemas, and proposes changes. Policies apply.`,k],"A browser":[`Only evaluates flags. It reads no rule and no other config.`,[`config:flag:evaluate`]]};function Q(e,{key:t,...n},r=[]){j({title:`The secret of ${n.name}`,label:`Secret`,text:t,kind:e&&!n.assistant?`wide`:void 0,below:N.jsxs(N.Fragment,{children:[N.jsx(l,{texts:r}),n.assistant?N.jsxs(`p`,{children:[`Give it to `,N.jsx(`code`,{children:`guardian mcp`}),` as `,N.jsx(`code`,{children:`GUARDIAN_TOKEN`}),`. Its proposals appear in the Inbox of the key’s creator.`]}):e&&N.jsx(w,{project:e,apiKey:n})]})})}function $(e){return N.jsxs(`label`,{className:`choice`,children:[N.jsx(`input`,{type:`radio`,name:`preset`,checked:e.isChosen,onChange:e.onChoose}),N.jsxs(`span`,{children:[e.name,` `,N.jsx(`small`,{children:e.about})]})]})}function ce({project:e}){let[t,n]=M.useState(`A service`),[r,K]=M.useState(!1),[_,h]=M.useState(!1),a=q(e),c=t===`A browser`,d=Z[t][1],i=t===`A pipeline`&&a.some(e=>e.abstract);return N.jsxs(N.Fragment,{children:[N.jsxs(`fieldset`,{className:`explained`,children:[N.jsx(`legend`,{children:`Who uses it`}),Object.keys(Z).map(e=>N.jsx($,{name:e,about:Z[e][0],isChosen:!r&&e===t,onChoose:()=>{n(e),K(!1)}},e)),N.jsx($,{name:`Custom`,about:`You choose each permission.`,isChosen:r,onChoose:()=>K(!0)})]}),!r&&d.map(e=>N.jsx(`input`,{type:`hidden`,name:`permissions`,value:e},e)),r?N.jsx(D,{all:ne,chosen:[...d,..._&&!c?[X]:[]]}):c?N.jsxs(o,{children:[`A web page may publish this key. Anyone can then evaluate the flags in its scope, so limit it to one environment. An operator adds the origin of the page to the setting `,N.jsx(`code`,{children:`http.cors_origins`}),`.`]}):N.jsxs(`div`,{className:`explained`,children:[N.jsx(A,{value:X,checked:_,onChange:e=>h(e.target.checked)}),N.jsx(`small`,{children:`An application needs this for a config with a password. Whoever has the key then sees it too.`})]}),t===`A pipeline`&&!r&&N.jsx(o,{children:`Schemas belong to the whole project, so only a key for all environments and keys may change them.`}),N.jsx(J,{project:e,isCredential:!0,limits:{environments:i?a.map(({name:e})=>e):void 0}})]})}function le(){return N.jsxs(N.Fragment,{children:[N.jsx(o,{children:`Its permissions apply in every project, including later ones. Choose only those that the program needs.`}),N.jsx(D,{all:re,chosen:[]})]})}function ue(){return N.jsx(y,{label:`Expires`,name:`days`,options:[[``,`Never`],[`7`,`In 7 days`],[`90`,`In 90 days`],[`365`,`In a year`]]})}function de({project:e,isOnlyForAssistant:t}){let[n,r]=M.useState(t);return N.jsxs(N.Fragment,{children:[N.jsxs(`div`,{className:`side-by-side`,children:[N.jsx(_,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The program that uses it.`}),n?N.jsx(ae,{}):N.jsx(ue,{})]}),e&&!t&&N.jsx(p,{label:`For an assistant`,checked:n,onChange:({target:e})=>r(e.checked)}),e?n?N.jsxs(N.Fragment,{children:[N.jsx(`input`,{type:`hidden`,name:`assistant`,value:`true`}),N.jsx(oe,{}),N.jsx(J,{project:e})]}):N.jsx(ce,{project:e}):N.jsx(le,{}),!n&&N.jsx(ee,{})]})}function et(e,t=!1){E({title:t?`New API key for an assistant`:e?`New API key`:`New platform API key`,submit:`Create API key`,content:N.jsx(de,{project:e,isOnlyForAssistant:t}),action:async t=>{let n=Number(t.text(`days`)),r={name:t.text(`name`),...t.text(`assistant`)?{assistant:!0}:{permissions:O(t)},expires_at:n?new Date(Date.now()+n*se).toISOString():void 0,networks:T(t),...e?Y(t):{}},K=P(e).create(r);Q(e,(await c(K)).body)}})}export{w as a,Y as i,Q as n,ie as o,J as r,P as s,et as t};