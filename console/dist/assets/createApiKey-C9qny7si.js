import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{b as t,y as n}from"./libraries-BGDtMiLa.js";import{Dt as w,P as i,Pt as O,_,a,at as c,dt as g,i as A,it as d,k,l,m,n as h,o,p,vt as v,y}from"./states-CNVSq_fw.js";import{i as b}from"./names-D120pAVS.js";/* empty css              */import{E}from"./index-Cgjkx-Hu.js";import{o as S,t as C}from"./fields-DHPjEQqp.js";import{c as r,l as T,n as x,o as D,s,t as f,u}from"./PermissionFields-fF3ZksCx.js";import{t as j}from"./ShownOnce-BJzkenuz.js";var M=e(t(),1),N=n();function P(e){if(e){let t=`/projects/{project}/api-keys/{api_key}`;return{list:O(`get`,`/projects/{project}/api-keys`,{path:{project:e}}),create:t=>O(`post`,`/projects/{project}/api-keys`,{path:{project:e},body:t}),grant:(n,r)=>O(`post`,`${t}/permissions`,{path:{project:e,api_key:n},body:r}),rotate:(n,r)=>O(`post`,`${t}/rotate`,{path:{project:e,api_key:n},query:r}),revoke:n=>O(`delete`,t,{path:{project:e,api_key:n}})}}return{list:O(`get`,`/api-keys`),create:e=>O(`post`,`/api-keys`,{body:e}),grant:(e,t)=>O(`post`,`/api-keys/{platform_key}/permissions`,{path:{platform_key:e},body:t}),rotate:(e,t)=>O(`post`,`/api-keys/{platform_key}/rotate`,{path:{platform_key:e},query:t}),revoke:e=>O(`delete`,`/api-keys/{platform_key}`,{path:{platform_key:e}})}}var F=`0.5.0`,I=`The SDK is in no registry, so never install it by name. Set GUARDIAN to the path of a clone of Guardian.`,L=`mvn -f "$GUARDIAN/sdks/java" install -DskipTests`,R=JSON.stringify,z=e=>`<dependency>
  <groupId>guardian.config</groupId>
  <artifactId>${e}</artifactId>
  <version>${F}</version>
</dependency>`;function B({server:e,project:t,environment:n}){let r=[`GUARDIAN_SERVER=${e}`,`GUARDIAN_PROJECT=${t}`,`GUARDIAN_ENVIRONMENT=${n}`];return`${i([`export`,...r])}
printf 'Paste the API key: '; read -rs GUARDIAN_TOKEN; export GUARDIAN_TOKEN; echo`}var V={curl:function({server:e,project:t,environment:n,key:r,hasSecrets:O}){let _=`${e}/api/v1/projects/${t}/environments/${n}/configs/${encodeURIComponent(r)}/content${O?`?reveal=true`:``}`;return{note:`This reads the document once. It does not report, so it is no instance and takes no part in rollouts.`,parts:{Run:`${i([`curl`,`-sS`,`--fail-with-body`,_])} -H "Authorization: Bearer $GUARDIAN_TOKEN"`}}},Go:function({key:e,service:t}){let n=`package main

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
path = "config.json"`,Run:`guardian agent --config agent.toml`}}}},H={Pipeline:function(){return{note:`The folder config holds the project. In your CI system, store the API key as the secret GUARDIAN_TOKEN.`,parts:{"Once, and commit the folder":`guardian pull -f config`,"For a pull request":`guardian plan -f config`,"After a merge":`guardian apply -f config --yes`}}},...V,Browser:function({server:e,project:t,environment:n}){return{note:`Give an OFREP provider of OpenFeature this URL, and the API key as its bearer token.`,parts:{"Base URL":`${e}/compat/ofrep/${t}/${n}`}}}},U=200;function W({tool:e,target:t}){let{note:n,parts:r}=H[e](t),i=e===`Browser`?r:{"In your shell":B(t),...r};return N.jsxs(N.Fragment,{children:[N.jsx(`p`,{className:`muted`,children:n}),Object.entries(i).map(([e,t])=>N.jsx(m,{label:e,text:t},t))]})}function G({project:e,apiKey:t,tool:n,environments:r}){let[i,_]=M.useState({environment:``,key:``}),c=r.find(e=>e===i.environment)??r[0]??``,A=n!==`Pipeline`&&n!==`Browser`,d=O(`get`,`/projects/{project}/environments/{environment}/configs`,{path:{project:e,environment:c},query:{prefix:t?.key_prefixes??void 0,page_size:U}}),k=g(A?d:void 0),l=k.data?.body.items??[],m=l.find(({key:e})=>e===i.key)??l[0],p=g(m&&O(`get`,`/projects/{project}/environments/{environment}/configs/{key}`,{path:{project:e,environment:c,key:m.key}})),v=k.error??p.error,E={server:w.slice(0,-1),project:e,environment:c,key:m?.key??`${t?.key_prefixes?.[0]??`app.`}settings`,service:b(t?.name??``)||`my-app`,hasSecrets:!!p.data?.body.secrets?.length},S=e=>!!t&&!t.permissions.includes(e),C=[!m&&`The lines read ${E.key} as an example. They fail until ${c} has that config.`,E.hasSecrets&&(!t||S(`config:secret:read`))&&`${E.key} has secret values. The lines work only with an API key that may read secret values.`,n!==`curl`&&S(`fleet:instance:report`)&&`This API key may not report, so the application is not in the fleet and takes no part in rollouts.`];return N.jsxs(N.Fragment,{children:[N.jsxs(`div`,{className:`filters`,children:[n!==`Pipeline`&&N.jsx(y,{label:`Environment`,options:r,value:c,onChange:e=>_({...i,environment:e.target.value})}),m&&N.jsx(y,{label:k.data?.body.next_page_token?`Config (the first ${l.length})`:`Config`,options:l.map(({key:e})=>e),value:m.key,onChange:e=>_({...i,key:e.target.value})})]}),v&&N.jsx(h,{error:v}),k.data&&C.filter(Boolean).map(e=>N.jsx(o,{tone:`warn`,children:e},String(e))),k.isLoading||p.isLoading?N.jsx(a,{}):N.jsx(W,{tool:n,target:E})]})}function K({project:e,apiKey:t}){let n=function(e){let t=(...t)=>t.some(t=>e.includes(t)),n=t(`config:document:read`);return[...n&&t(`config:document:write`,`change:request:propose`)?[`Pipeline`]:[],...n?Object.keys(V):[],...t(`config:flag:evaluate`)?[`Browser`]:[]]}(t?.permissions??[`config:document:read`]),[r,i]=M.useState(n[0]),O=M.useId(),_=d(e),a=t?.environments,g=c(e).filter(({name:e,abstract:t})=>a?.includes(e)??!t).toSorted((e,t)=>Number(!!e.abstract)-Number(!!t.abstract)).map(({name:e})=>e);return r?N.jsxs(`div`,{className:`stack connect`,children:[N.jsxs(`fieldset`,{children:[N.jsx(`legend`,{children:`Connect with`}),N.jsx(`div`,{className:`row`,children:n.map(e=>N.jsxs(`label`,{className:`choice`,children:[N.jsx(`input`,{type:`radio`,name:O,checked:e===r,onChange:()=>i(e)}),e]},e))})]}),N.jsx(A,{query:_,children:()=>g.length>0?N.jsx(G,{project:e,apiKey:t,tool:r,environments:g}):N.jsx(o,{tone:`warn`,children:`There is no environment that an application could read. Add one first.`})})]}):null}function q({project:e,limits:t={},isCredential:n}){let r=d(e),i=c(e),[O,a]=M.useState(),g=O??t.environments??`all`,k=g===`all`?[]:g,l=i.map(({name:e})=>e),m=i.filter(e=>e.abstract).map(({name:e})=>e);return N.jsxs(N.Fragment,{children:[N.jsxs(`fieldset`,{className:`scope`,children:[N.jsx(`legend`,{children:`Environments`}),N.jsxs(`div`,{className:`row`,children:[N.jsx(p,{label:`All environments`,name:`everywhere`,checked:g===`all`,onChange:e=>a(e.target.checked?`all`:[])}),[...new Set([...l,...t.environments??[]])].map(e=>N.jsx(p,{label:r.data&&!l.includes(e)?`${e} (does not exist)`:e,name:`environments`,value:e,checked:k.includes(e),onChange:t=>a(t.target.checked?[...k,e]:k.filter(t=>t!==e))},e))]}),N.jsx(A,{query:r,children:()=>g===`all`&&N.jsxs(`small`,{children:[`That includes later ones.`,n&&m.length>0&&` To read ${m.join(`, `)} itself, choose environments by name.`]})})]}),N.jsx(_,{label:`Only keys with these prefixes`,name:`prefixes`,defaultValue:t.key_prefixes?.join(`, `),hint:`The start of a config's key, such as checkout. Separated by commas. Empty for all.`})]})}function J({text:e,all:t}){let n=e(`everywhere`)?void 0:t(`environments`),r=k(e(`prefixes`));if(n?.length===0)throw Error(`Choose at least one environment, or all of them.`);let i=r?.find(e=>/[^\w.:@+~/-]/.test(e));if(i)throw Error(`No key starts with "${i}". A prefix has letters, digits and . _ : @ + ~ - /, and no *.`);return{environments:n,key_prefixes:r}}var Y=864e5,X=`config:secret:read`,Z={"A service":[`Reads configs and flags, and reports what it runs, so that it takes part in rollouts.`,r],"A pipeline":[`Changes and deletes configs, adds schemas, and proposes changes. Policies apply.`,s],"A browser":[`Only evaluates flags. It reads no rule and no other config.`,[`config:flag:evaluate`]]};function Q(e,{key:t,...n},r=[]){j({title:`The secret of ${n.name}`,label:`Secret`,text:t,kind:e?`wide`:void 0,below:N.jsxs(N.Fragment,{children:[N.jsx(l,{texts:r}),e&&N.jsx(K,{project:e,apiKey:n})]})})}function $(e){return N.jsxs(`label`,{className:`choice`,children:[N.jsx(`input`,{type:`radio`,name:`preset`,checked:e.isChosen,onChange:e.onChoose}),N.jsxs(`span`,{children:[e.name,` `,N.jsx(`small`,{children:e.about})]})]})}function ee({project:e}){let[t,n]=M.useState(`A service`),[r,i]=M.useState(!1),[O,_]=M.useState(!1),a=c(e),g=t===`A browser`,A=Z[t][1],d=t===`A pipeline`&&a.some(e=>e.abstract);return N.jsxs(N.Fragment,{children:[N.jsxs(`fieldset`,{className:`explained`,children:[N.jsx(`legend`,{children:`Who uses it`}),Object.keys(Z).map(e=>N.jsx($,{name:e,about:Z[e][0],isChosen:!r&&e===t,onChoose:()=>{n(e),i(!1)}},e)),N.jsx($,{name:`Custom`,about:`You choose each permission.`,isChosen:r,onChoose:()=>i(!0)})]}),!r&&A.map(e=>N.jsx(`input`,{type:`hidden`,name:`permissions`,value:e},e)),r?N.jsx(x,{all:T,chosen:[...A,...O&&!g?[X]:[]]}):g?N.jsxs(o,{children:[`A web page may publish this key. Anyone can then evaluate the flags in its scope, so limit it to one environment. An operator adds the origin of the page to the setting `,N.jsx(`code`,{children:`http.cors_origins`}),`.`]}):N.jsxs(`div`,{className:`explained`,children:[N.jsx(f,{value:X,checked:O,onChange:e=>_(e.target.checked)}),N.jsx(`small`,{children:`An application needs this for a config with a password. Whoever has the key then sees it too.`})]}),t===`A pipeline`&&!r&&N.jsx(o,{children:`Schemas belong to the whole project, so only a key for all environments and keys may change them.`}),N.jsx(q,{project:e,isCredential:!0,limits:{environments:d?a.map(({name:e})=>e):void 0}})]})}function te(){return N.jsxs(N.Fragment,{children:[N.jsx(o,{children:`Its permissions apply in every project, including later ones. Choose only those that the program needs.`}),N.jsx(x,{all:u,chosen:[]})]})}function ne(e){E({title:e?`New API key`:`New platform API key`,submit:`Create API key`,content:N.jsxs(N.Fragment,{children:[N.jsxs(`div`,{className:`side-by-side`,children:[N.jsx(_,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The program that uses it.`}),N.jsx(y,{label:`Expires`,name:`days`,options:[[``,`Never`],[`7`,`In 7 days`],[`90`,`In 90 days`],[`365`,`In a year`]]})]}),e?N.jsx(ee,{project:e}):N.jsx(te,{}),N.jsx(C,{})]}),action:async t=>{let n=Number(t.text(`days`)),r={name:t.text(`name`),permissions:D(t),expires_at:n?new Date(Date.now()+n*Y).toISOString():void 0,networks:S(t),...e?J(t):{}},i=P(e).create(r);Q(e,(await v(i)).body)}})}export{K as a,J as i,Q as n,P as o,q as r,ne as t};