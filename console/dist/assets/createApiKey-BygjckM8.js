import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{b as t,y as n}from"./libraries-BGDtMiLa.js";import{Et as T,J as i,K,_,a,i as c,l,m,n as d,o,p,q,rt as h,tt as g,ut as f,v,y,yt as ee}from"./states-Bt4Ke-gQ.js";import{i as b}from"./layout-BXHvx4WH.js";import{i as x}from"./names-D120pAVS.js";import{p as S,s}from"./format-Btlm8JBW.js";/* empty css              */import{E}from"./index-B8P7cysL.js";import{o as te,t as ne}from"./fields-DXQYx6aJ.js";import{c as r,l as re,n as w,o as ie,s as ae,t as D,u}from"./PermissionFields--B6MY1Qa.js";import{t as k}from"./ShownOnce-Bn3OvPYF.js";var A=e(t(),1),j=n();function M(e){if(e){let t=`/projects/{project}/api-keys/{api_key}`;return{list:T(`get`,`/projects/{project}/api-keys`,{path:{project:e}}),create:t=>T(`post`,`/projects/{project}/api-keys`,{path:{project:e},body:t}),grant:(n,r)=>T(`post`,`${t}/permissions`,{path:{project:e,api_key:n},body:r}),rotate:(n,r)=>T(`post`,`${t}/rotate`,{path:{project:e,api_key:n},query:r}),revoke:n=>T(`delete`,t,{path:{project:e,api_key:n}})}}return{list:T(`get`,`/api-keys`),create:({permissions:e=[],...t})=>T(`post`,`/api-keys`,{body:{...t,permissions:e}}),grant:(e,t)=>T(`post`,`/api-keys/{platform_key}/permissions`,{path:{platform_key:e},body:t}),rotate:(e,t)=>T(`post`,`/api-keys/{platform_key}/rotate`,{path:{platform_key:e},query:t}),revoke:e=>T(`delete`,`/api-keys/{platform_key}`,{path:{platform_key:e}})}}var N=`change:request:propose`;function oe(e){let t=i(e??``).some(({permissions:e})=>e.includes(N)),n=h({project:e})(N);return!!e&&(!n||t)}function se(){return j.jsx(y,{label:`Expires`,name:`days`,options:[[``,`In 30 days`],[`7`,`In 7 days`],[`1`,`In a day`]]})}function P(){return j.jsx(o,{children:`An assistant’s key reads and proposes where you can, and reads no secrets. Nothing that it proposes goes live until a person confirms it. That limits only the key: an assistant that can read your sign-in can do all that you can.`})}var F=`0.6.0`,I=`The SDK is in no registry, so never install it by name. Set GUARDIAN to the path of a clone of Guardian.`,L=`mvn -f "$GUARDIAN/sdks/java" install -DskipTests`,R=JSON.stringify,z=e=>`<dependency>
  <groupId>guardian.config</groupId>
  <artifactId>${e}</artifactId>
  <version>${F}</version>
</dependency>`;function B({server:e,project:t,environment:n}){let r=[`GUARDIAN_SERVER=${e}`,`GUARDIAN_PROJECT=${t}`,`GUARDIAN_ENVIRONMENT=${n}`];return`${S([`export`,...r])}
printf 'Paste the API key: '; read -rs GUARDIAN_TOKEN; export GUARDIAN_TOKEN; echo`}var V={curl:function({server:e,project:t,environment:n,key:r,hasSecrets:i}){let K=`${e}/api/v1/projects/${t}/environments/${n}/configs/${encodeURIComponent(r)}/content${i?`?reveal=true`:``}`;return{note:`This reads the document once. It does not report, so it is no instance and takes no part in rollouts.`,parts:{Run:`${S([`curl`,`-sS`,`--fail-with-body`,K])} -H "Authorization: Bearer $GUARDIAN_TOKEN"`}}},Go:function({key:e,service:t}){let n=`package main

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
	g, err := guardian.Open(ctx, guardian.Service(${R(t)}), guardian.Key(${R(e)}))
	if err != nil {
		log.Fatal(err)
	}
	defer g.Close()
	// With a struct in place of any, a change that does not fit is rejected.
	config, err := guardian.Bind[any](g, ${R(e)})
	if err != nil {
		log.Panic(err)
	}
	config.OnChange(func(next any) error {
		log.Println(next)
		return nil
	})
	log.Println(config.Get())
	<-ctx.Done()
}`;return{note:`It needs Go 1.25, and a module of your own. ${I}`,parts:{Install:`go mod edit -require guardian.example/guardian@v${F} -replace "guardian.example/guardian=$GUARDIAN/sdks/go"`,"main.go":n,Run:`go run .`}}},Python:function({key:e,service:t}){let n=`import signal
import sys
import time
from guardian_config import open_guardian

# A normal exit reports the shutdown, so the instance does not count as lost.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
guardian = open_guardian(service=${R(t)}, keys=[${R(e)}])
# With a dataclass or a pydantic model, a change that does not fit is rejected.
config = guardian.bind(${R(e)}, lambda document: document)
while True:
    print(config.get(), flush=True)
    time.sleep(5)`;return{note:`It needs Python 3.10. ${I}`,parts:{Install:`pip install "$GUARDIAN/sdks/python"`,"app.py":n,Run:`python3 app.py`}}},Node:function({key:e,service:t}){let n=`import { openGuardian } from "guardian-config-sdk";

const guardian = await openGuardian({ service: ${R(t)}, keys: [${R(e)}] });
// With a schema of zod or Valibot, a change that does not fit is rejected.
const config = await guardian.bind(${R(e)}, (document) => document);
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => guardian.close().then(() => process.exit()));
}
console.log(config.get());
setInterval(() => console.log(config.get()), 5000);`;return{note:`It needs Node 20. ${I} The first installation can take minutes.`,parts:{Install:`npm install --install-links "$GUARDIAN/sdks/node"`,"app.mjs":n,Run:`node app.mjs`}}},Java:function({key:e,service:t}){let n=`import guardian.config.*;

public class Main {
  public static void main(String[] args) throws Exception {
    Guardian guardian = Guardian.builder().service(${R(t)}).keys(${R(e)}).open();
    // With a record in place of Object, a change that does not fit is rejected.
    Live<Object> config = guardian.bind(${R(e)}, Object.class);
    config.onChange(next -> System.out.println(next));
    System.out.println(config.get());
    Thread.currentThread().join();
  }
}`;return{note:`It needs Java 17. ${I}`,parts:{Install:L,"In pom.xml":z(`guardian-sdk`),"Main.java":n,Run:`mvn -q dependency:copy-dependencies && java -cp 'target/dependency/*' Main.java`}}},"Spring Boot":function({project:e,environment:t,key:n,service:r}){return{note:`This is for Spring Boot 3; Boot 4 needs guardian-spring-boot4-starter. Only Live values follow a change; @Value keeps its first one. ${I}`,parts:{Install:L,"In pom.xml":z(`guardian-spring-boot-starter`),"In application.properties":`spring.application.name=${r}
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
    let guardian = Guardian::builder().service(${R(t)}).key(${R(e)}).open().await?;
    // With a struct in place of Value, a change that does not fit is rejected.
    let config = guardian.bind::<serde_json::Value>(${R(e)}).await?;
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
}`;return{note:`The signals are those of Unix. ${I}`,parts:{Install:`cargo add guardian-client --path "$GUARDIAN/crates/client"
cargo add serde_json tokio --features tokio/full`,"src/main.rs":n,Run:`cargo run`}}},Agent:function({server:e,project:t,environment:n,key:r,service:i}){return{note:`The agent is part of the program guardian. It keeps a file current, so your application needs no library.`,parts:{"agent.toml":`[context]
servers = [${R(e)}]
project = ${R(t)}
environment = ${R(n)}

[instance]
service = ${R(i)}

[[file]]
key = ${R(r)}
path = "config.json"`,Run:`guardian agent --config agent.toml`}}}},H={Pipeline:function(){return{note:`The folder config holds the project. In your CI system, store the API key as the secret GUARDIAN_TOKEN.`,parts:{"Once, and commit the folder":`guardian pull -f config`,"For a pull request":`guardian plan -f config`,"After a merge":`guardian apply -f config --yes`}}},...V,Browser:function({server:e,project:t,environment:n}){return{note:`Give an OFREP provider of OpenFeature this URL, and the API key as its bearer token.`,parts:{"Base URL":`${e}/compat/ofrep/${t}/${n}`}}}},U=200;function W({tool:e,target:t}){let{note:n,parts:r}=H[e](t),i=e===`Browser`?r:{"In your shell":B(t),...r};return j.jsxs(j.Fragment,{children:[j.jsx(`p`,{className:`muted`,children:n}),Object.entries(i).map(([e,t])=>j.jsx(m,{label:e,text:t},t))]})}function G({project:e,apiKey:t,tool:n,environments:r}){let[i,K]=A.useState({environment:``,key:``}),_=r.find(e=>e===i.environment)??r[0]??``,c=n!==`Pipeline`&&n!==`Browser`,l=T(`get`,`/projects/{project}/environments/{environment}/configs`,{path:{project:e,environment:_},query:{prefix:t?.key_prefixes??void 0,page_size:U}}),m=g(c?l:void 0),p=m.data?.body.items??[],q=p.find(({key:e})=>e===i.key)??p[0],h=g(q&&T(`get`,`/projects/{project}/environments/{environment}/configs/{key}`,{path:{project:e,environment:_,key:q.key}})),f=m.error??h.error,v={server:ee.slice(0,-1),project:e,environment:_,key:q?.key??`${t?.key_prefixes?.[0]??`app.`}settings`,service:x(t?.name??``)||`my-app`,hasSecrets:!!h.data?.body.secrets?.length},b=e=>!!t&&!t.permissions.includes(e),S=[!q&&`The lines read ${v.key} as an example. They fail until ${_} has that config.`,v.hasSecrets&&(!t||b(`config:secret:read`))&&`${v.key} has secret values. The lines work only with an API key that may read secret values.`,n!==`curl`&&b(`fleet:instance:report`)&&`This API key may not report, so the application is not in the fleet and takes no part in rollouts.`];return j.jsxs(j.Fragment,{children:[j.jsxs(`div`,{className:`filters`,children:[n!==`Pipeline`&&j.jsx(y,{label:`Environment`,options:r,value:_,onChange:e=>K({...i,environment:e.target.value})}),q&&j.jsx(y,{label:m.data?.body.next_page_token?`Config (the first ${p.length})`:`Config`,options:p.map(({key:e})=>e),value:q.key,onChange:e=>K({...i,key:e.target.value})})]}),f&&j.jsx(d,{error:f}),m.data&&S.filter(Boolean).map(e=>j.jsx(o,{tone:`warn`,children:e},String(e))),m.isLoading||h.isLoading?j.jsx(a,{}):j.jsx(W,{tool:n,target:v})]})}function C({project:e,apiKey:t}){let n=function(e){let t=(...t)=>t.some(t=>e.includes(t)),n=t(`config:document:read`);return[...n&&t(`config:document:write`,`change:request:propose`)?[`Pipeline`]:[],...n?Object.keys(V):[],...t(`config:flag:evaluate`)?[`Browser`]:[]]}(t?.permissions??[`config:document:read`]),[r,i]=A.useState(n[0]),_=A.useId(),a=K(e),l=t?.environments,m=b(q(e),A.use(v)).filter(({name:e,abstract:t})=>l?.includes(e)??!t).toSorted((e,t)=>Number(!!e.abstract)-Number(!!t.abstract)).map(({name:e})=>e);return r?j.jsxs(`div`,{className:`stack connect`,children:[j.jsxs(`fieldset`,{children:[j.jsx(`legend`,{children:`Connect with`}),j.jsx(`div`,{className:`row`,children:n.map(e=>j.jsxs(`label`,{className:`choice`,children:[j.jsx(`input`,{type:`radio`,name:_,checked:e===r,onChange:()=>i(e)}),e]},e))})]}),j.jsx(c,{query:a,children:()=>m.length>0?j.jsx(G,{project:e,apiKey:t,tool:r,environments:m}):j.jsx(o,{tone:`warn`,children:`There is no environment that an application could read. Add one first.`})})]}):null}function O({project:e,limits:t={},isCredential:n}){let r=K(e),i=q(e),[a,l]=A.useState(),m=a??t.environments??`all`,d=m===`all`?[]:m,o=i.map(({name:e})=>e),h=i.filter(e=>e.abstract).map(({name:e})=>e);return j.jsxs(j.Fragment,{children:[j.jsxs(`fieldset`,{className:`scope`,children:[j.jsx(`legend`,{children:`Environments`}),j.jsxs(`div`,{className:`row`,children:[j.jsx(p,{label:`All environments`,name:`everywhere`,checked:m===`all`,onChange:e=>l(e.target.checked?`all`:[])}),[...new Set([...o,...t.environments??[]])].map(e=>j.jsx(p,{label:r.data&&!o.includes(e)?`${e} (does not exist)`:e,name:`environments`,value:e,checked:d.includes(e),onChange:t=>l(t.target.checked?[...d,e]:d.filter(t=>t!==e))},e))]}),j.jsx(c,{query:r,children:()=>m===`all`&&j.jsxs(`small`,{children:[`That includes later ones.`,n&&h.length>0&&` To read ${h.join(`, `)} itself, choose environments by name.`]})})]}),j.jsx(_,{label:`Only keys with these prefixes`,name:`prefixes`,defaultValue:t.key_prefixes?.join(`, `),hint:`The start of a config's key, such as checkout. Separated by commas. Empty for all.`})]})}function J({text:e,all:t}){let n=e(`everywhere`)?void 0:t(`environments`),r=s(e(`prefixes`));if(n?.length===0)throw Error(`Choose at least one environment, or all of them.`);let i=r?.find(e=>/[^\w.:@+~/-]/.test(e));if(i)throw Error(`No key starts with "${i}". A prefix has letters, digits and . _ : @ + ~ - /, and no *.`);return{environments:n,key_prefixes:r}}var Y=864e5,X=`config:secret:read`,Z={"A service":[`Reads configs and flags, and reports what it runs, so that it takes part in rollouts.`,r],"A pipeline":[`Changes and deletes configs, adds schemas, and proposes changes. Policies apply.`,ae],"A browser":[`Only evaluates flags. It reads no rule and no other config.`,[`config:flag:evaluate`]]};function Q(e,{key:t,...n},r=[]){k({title:`The secret of ${n.name}`,label:`Secret`,text:t,kind:e&&!n.assistant?`wide`:void 0,below:j.jsxs(j.Fragment,{children:[j.jsx(l,{texts:r}),n.assistant?j.jsxs(`p`,{children:[`Give it to `,j.jsx(`code`,{children:`guardian mcp`}),` as `,j.jsx(`code`,{children:`GUARDIAN_TOKEN`}),`. Its proposals appear in the Inbox of the key’s creator.`]}):e&&j.jsx(C,{project:e,apiKey:n})]})})}function $(e){return j.jsxs(`label`,{className:`choice`,children:[j.jsx(`input`,{type:`radio`,name:`preset`,checked:e.isChosen,onChange:e.onChoose}),j.jsxs(`span`,{children:[e.name,` `,j.jsx(`small`,{children:e.about})]})]})}function ce({project:e}){let[t,n]=A.useState(`A service`),[r,i]=A.useState(!1),[K,_]=A.useState(!1),a=q(e),c=t===`A browser`,l=Z[t][1],m=t===`A pipeline`&&a.some(e=>e.abstract);return j.jsxs(j.Fragment,{children:[j.jsxs(`fieldset`,{className:`explained`,children:[j.jsx(`legend`,{children:`Who uses it`}),Object.keys(Z).map(e=>j.jsx($,{name:e,about:Z[e][0],isChosen:!r&&e===t,onChoose:()=>{n(e),i(!1)}},e)),j.jsx($,{name:`Custom`,about:`You choose each permission.`,isChosen:r,onChoose:()=>i(!0)})]}),!r&&l.map(e=>j.jsx(`input`,{type:`hidden`,name:`permissions`,value:e},e)),r?j.jsx(w,{all:re,chosen:[...l,...K&&!c?[X]:[]]}):c?j.jsxs(o,{children:[`A web page may publish this key. Anyone can then evaluate the flags in its scope, so limit it to one environment. An operator adds the origin of the page to the setting `,j.jsx(`code`,{children:`http.cors_origins`}),`.`]}):j.jsxs(`div`,{className:`explained`,children:[j.jsx(D,{value:X,checked:K,onChange:e=>_(e.target.checked)}),j.jsx(`small`,{children:`An application needs this for a config with a password. Whoever has the key then sees it too.`})]}),t===`A pipeline`&&!r&&j.jsx(o,{children:`Schemas belong to the whole project, so only a key for all environments and keys may change them.`}),j.jsx(O,{project:e,isCredential:!0,limits:{environments:m?a.map(({name:e})=>e):void 0}})]})}function le(){return j.jsxs(j.Fragment,{children:[j.jsx(o,{children:`Its permissions apply in every project, including later ones. Choose only those that the program needs.`}),j.jsx(w,{all:u,chosen:[]})]})}function ue(){return j.jsx(y,{label:`Expires`,name:`days`,options:[[``,`Never`],[`7`,`In 7 days`],[`90`,`In 90 days`],[`365`,`In a year`]]})}function de({project:e,isOnlyForAssistant:t}){let[n,r]=A.useState(t);return j.jsxs(j.Fragment,{children:[j.jsxs(`div`,{className:`side-by-side`,children:[j.jsx(_,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The program that uses it.`}),n?j.jsx(se,{}):j.jsx(ue,{})]}),e&&!t&&j.jsx(p,{label:`For an assistant`,checked:n,onChange:({target:e})=>r(e.checked)}),e?n?j.jsxs(j.Fragment,{children:[j.jsx(`input`,{type:`hidden`,name:`assistant`,value:`true`}),j.jsx(P,{}),j.jsx(O,{project:e})]}):j.jsx(ce,{project:e}):j.jsx(le,{}),!n&&j.jsx(ne,{})]})}function et(e,t=!1){E({title:t?`New API key for an assistant`:e?`New API key`:`New platform API key`,submit:`Create API key`,content:j.jsx(de,{project:e,isOnlyForAssistant:t}),action:async t=>{let n=Number(t.text(`days`)),r={name:t.text(`name`),...t.text(`assistant`)?{assistant:!0}:{permissions:ie(t)},expires_at:n?new Date(Date.now()+n*Y).toISOString():void 0,networks:te(t),...e?J(t):{}},i=M(e).create(r);Q(e,(await f(i)).body)}})}export{C as a,J as i,Q as n,oe as o,O as r,M as s,et as t};