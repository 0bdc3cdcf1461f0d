import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{b as t,y as n}from"./libraries-BGDtMiLa.js";import{A,Dt as d,P,Pt as h,_,a,at as w,dt as k,i,it as f,m,n as g,o,p,vt as D,y}from"./states-x1ODJbRJ.js";import{i as v}from"./names-D120pAVS.js";/* empty css              */import{E}from"./index-Cm7L84f_.js";import{o as x,t as S}from"./fields-I47RqJW2.js";import{c as r,l,n as T,o as b,s,t as O,u}from"./PermissionFields-Dz9fVNhh.js";import{t as C}from"./ShownOnce-a_lZOtpk.js";var j=e(t(),1),M=n();function N(e){if(e){let t=`/projects/{project}/api-keys/{api_key}`;return{list:h(`get`,`/projects/{project}/api-keys`,{path:{project:e}}),create:t=>h(`post`,`/projects/{project}/api-keys`,{path:{project:e},body:t}),grant:(n,r)=>h(`post`,`${t}/permissions`,{path:{project:e,api_key:n},body:r}),rotate:(n,r)=>h(`post`,`${t}/rotate`,{path:{project:e,api_key:n},query:r}),revoke:n=>h(`delete`,t,{path:{project:e,api_key:n}})}}return{list:h(`get`,`/api-keys`),create:e=>h(`post`,`/api-keys`,{body:e}),grant:(e,t)=>h(`post`,`/api-keys/{platform_key}/permissions`,{path:{platform_key:e},body:t}),rotate:(e,t)=>h(`post`,`/api-keys/{platform_key}/rotate`,{path:{platform_key:e},query:t}),revoke:e=>h(`delete`,`/api-keys/{platform_key}`,{path:{platform_key:e}})}}var c=`0.5.0`,F=`The SDK is in no registry, so never install it by name. Set GUARDIAN to the path of a clone of Guardian.`,I=`mvn -f "$GUARDIAN/sdks/java" install -DskipTests`,L=JSON.stringify,R=e=>`<dependency>
  <groupId>guardian.config</groupId>
  <artifactId>${e}</artifactId>
  <version>${c}</version>
</dependency>`;function z({server:e,project:t,environment:n}){let r=[`GUARDIAN_SERVER=${e}`,`GUARDIAN_PROJECT=${t}`,`GUARDIAN_ENVIRONMENT=${n}`];return`${P([`export`,...r])}
printf 'Paste the API key: '; read -rs GUARDIAN_TOKEN; export GUARDIAN_TOKEN; echo`}var B={curl:function({server:e,project:t,environment:n,key:r,hasSecrets:d}){let h=`${e}/api/v1/projects/${t}/environments/${n}/configs/${encodeURIComponent(r)}/content${d?`?reveal=true`:``}`;return{note:`This reads the document once. It does not report, so it is no instance and takes no part in rollouts.`,parts:{Run:`${P([`curl`,`-sS`,`--fail-with-body`,h])} -H "Authorization: Bearer $GUARDIAN_TOKEN"`}}},Go:function({key:e,service:t}){let n=`package main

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
	g, err := guardian.Open(ctx, guardian.Service(${L(t)}), guardian.Key(${L(e)}))
	if err != nil {
		log.Fatal(err)
	}
	defer g.Close()
	// With a struct in place of any, a change that does not fit is rejected.
	config, err := guardian.Bind[any](g, ${L(e)})
	if err != nil {
		log.Panic(err)
	}
	config.OnChange(func(next any) error {
		log.Println(next)
		return nil
	})
	log.Println(config.Get())
	<-ctx.Done()
}`;return{note:`It needs Go 1.25, and a module of your own. ${F}`,parts:{Install:`go mod edit -require guardian.example/guardian@v${c} -replace "guardian.example/guardian=$GUARDIAN/sdks/go"`,"main.go":n,Run:`go run .`}}},Python:function({key:e,service:t}){let n=`import signal
import sys
import time
from guardian_config import open_guardian

# A normal exit reports the shutdown, so the instance does not count as lost.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
guardian = open_guardian(service=${L(t)}, keys=[${L(e)}])
# With a dataclass or a pydantic model, a change that does not fit is rejected.
config = guardian.bind(${L(e)}, lambda document: document)
while True:
    print(config.get(), flush=True)
    time.sleep(5)`;return{note:`It needs Python 3.10. ${F}`,parts:{Install:`pip install "$GUARDIAN/sdks/python"`,"app.py":n,Run:`python3 app.py`}}},Node:function({key:e,service:t}){let n=`import { openGuardian } from "guardian-config-sdk";

const guardian = await openGuardian({ service: ${L(t)}, keys: [${L(e)}] });
// With a schema of zod or Valibot, a change that does not fit is rejected.
const config = await guardian.bind(${L(e)}, (document) => document);
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => guardian.close().then(() => process.exit()));
}
console.log(config.get());
setInterval(() => console.log(config.get()), 5000);`;return{note:`It needs Node 20. ${F} The first installation can take minutes.`,parts:{Install:`npm install --install-links "$GUARDIAN/sdks/node"`,"app.mjs":n,Run:`node app.mjs`}}},Java:function({key:e,service:t}){let n=`import guardian.config.*;

public class Main {
  public static void main(String[] args) throws Exception {
    Guardian guardian = Guardian.builder().service(${L(t)}).keys(${L(e)}).open();
    // With a record in place of Object, a change that does not fit is rejected.
    Live<Object> config = guardian.bind(${L(e)}, Object.class);
    config.onChange(next -> System.out.println(next));
    System.out.println(config.get());
    Thread.currentThread().join();
  }
}`;return{note:`It needs Java 17. ${F}`,parts:{Install:I,"In pom.xml":R(`guardian-sdk`),"Main.java":n,Run:`mvn -q dependency:copy-dependencies && java -cp 'target/dependency/*' Main.java`}}},"Spring Boot":function({project:e,environment:t,key:n,service:r}){return{note:`This is for Spring Boot 3; Boot 4 needs guardian-spring-boot4-starter. Only Live values follow a change; @Value keeps its first one. ${F}`,parts:{Install:I,"In pom.xml":R(`guardian-spring-boot-starter`),"In application.properties":`spring.application.name=${r}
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
    let guardian = Guardian::builder().service(${L(t)}).key(${L(e)}).open().await?;
    // With a struct in place of Value, a change that does not fit is rejected.
    let config = guardian.bind::<serde_json::Value>(${L(e)}).await?;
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
}`;return{note:`The signals are those of Unix. ${F}`,parts:{Install:`cargo add guardian-client --path "$GUARDIAN/crates/client"
cargo add serde_json tokio --features tokio/full`,"src/main.rs":n,Run:`cargo run`}}},Agent:function({server:e,project:t,environment:n,key:r,service:d}){return{note:`The agent is part of the program guardian. It keeps a file current, so your application needs no library.`,parts:{"agent.toml":`[context]
servers = [${L(e)}]
project = ${L(t)}
environment = ${L(n)}

[instance]
service = ${L(d)}

[[file]]
key = ${L(r)}
path = "config.json"`,Run:`guardian agent --config agent.toml`}}}},V={Pipeline:function(){return{note:`The folder config holds the project. In your CI system, store the API key as the secret GUARDIAN_TOKEN.`,parts:{"Once, and commit the folder":`guardian pull -f config`,"For a pull request":`guardian plan -f config`,"After a merge":`guardian apply -f config --yes`}}},...B,Browser:function({server:e,project:t,environment:n}){return{note:`Give an OFREP provider of OpenFeature this URL, and the API key as its bearer token.`,parts:{"Base URL":`${e}/compat/ofrep/${t}/${n}`}}}},H=200;function U({tool:e,target:t}){let{note:n,parts:r}=V[e](t),d=e===`Browser`?r:{"In your shell":z(t),...r};return M.jsxs(M.Fragment,{children:[M.jsx(`p`,{className:`muted`,children:n}),Object.entries(d).map(([e,t])=>M.jsx(m,{label:e,text:t},t))]})}function W({project:e,apiKey:t,tool:n,environments:r}){let[P,_]=j.useState({environment:``,key:``}),w=r.find(e=>e===P.environment)??r[0]??``,i=n!==`Pipeline`&&n!==`Browser`,f=h(`get`,`/projects/{project}/environments/{environment}/configs`,{path:{project:e,environment:w},query:{prefix:t?.key_prefixes??void 0,page_size:H}}),m=k(i?f:void 0),p=m.data?.body.items??[],D=p.find(({key:e})=>e===P.key)??p[0],E=k(D&&h(`get`,`/projects/{project}/environments/{environment}/configs/{key}`,{path:{project:e,environment:w,key:D.key}})),x=m.error??E.error,S={server:d.slice(0,-1),project:e,environment:w,key:D?.key??`${t?.key_prefixes?.[0]??`app.`}settings`,service:v(t?.name??``)||`my-app`,hasSecrets:!!E.data?.body.secrets?.length},A=e=>!!t&&!t.permissions.includes(e),l=[!D&&`The lines read ${S.key} as an example. They fail until ${w} has that config.`,S.hasSecrets&&(!t||A(`config:secret:read`))&&`${S.key} has secret values. The lines work only with an API key that may read secret values.`,n!==`curl`&&A(`fleet:instance:report`)&&`This API key may not report, so the application is not in the fleet and takes no part in rollouts.`];return M.jsxs(M.Fragment,{children:[M.jsxs(`div`,{className:`filters`,children:[n!==`Pipeline`&&M.jsx(y,{label:`Environment`,options:r,value:w,onChange:e=>_({...P,environment:e.target.value})}),D&&M.jsx(y,{label:m.data?.body.next_page_token?`Config (the first ${p.length})`:`Config`,options:p.map(({key:e})=>e),value:D.key,onChange:e=>_({...P,key:e.target.value})})]}),x&&M.jsx(g,{error:x}),m.data&&l.filter(Boolean).map(e=>M.jsx(o,{tone:`warn`,children:e},String(e))),m.isLoading||E.isLoading?M.jsx(a,{}):M.jsx(U,{tool:n,target:S})]})}function G({project:e,apiKey:t}){let n=function(e){let t=(...t)=>t.some(t=>e.includes(t)),n=t(`config:document:read`);return[...n&&t(`config:document:write`,`change:request:propose`)?[`Pipeline`]:[],...n?Object.keys(B):[],...t(`config:flag:evaluate`)?[`Browser`]:[]]}(t?.permissions??[`config:document:read`]),[r,d]=j.useState(n[0]),P=j.useId(),h=f(e),_=t?.environments,a=w(e).filter(({name:e,abstract:t})=>_?.includes(e)??!t).toSorted((e,t)=>Number(!!e.abstract)-Number(!!t.abstract)).map(({name:e})=>e);return r?M.jsxs(`div`,{className:`stack connect`,children:[M.jsxs(`fieldset`,{children:[M.jsx(`legend`,{children:`Connect with`}),M.jsx(`div`,{className:`row`,children:n.map(e=>M.jsxs(`label`,{className:`choice`,children:[M.jsx(`input`,{type:`radio`,name:P,checked:e===r,onChange:()=>d(e)}),e]},e))})]}),M.jsx(i,{query:h,children:()=>a.length>0?M.jsx(W,{project:e,apiKey:t,tool:r,environments:a}):M.jsx(o,{tone:`warn`,children:`There is no environment that an application could read. Add one first.`})})]}):null}function K({project:e,limits:t={},isCredential:n}){let r=f(e),d=w(e),[P,h]=j.useState(),a=P??t.environments??`all`,k=a===`all`?[]:a,m=d.map(({name:e})=>e),g=d.filter(e=>e.abstract).map(({name:e})=>e);return M.jsxs(M.Fragment,{children:[M.jsxs(`fieldset`,{className:`scope`,children:[M.jsx(`legend`,{children:`Environments`}),M.jsxs(`div`,{className:`row`,children:[M.jsx(p,{label:`All environments`,name:`everywhere`,checked:a===`all`,onChange:e=>h(e.target.checked?`all`:[])}),[...new Set([...m,...t.environments??[]])].map(e=>M.jsx(p,{label:r.data&&!m.includes(e)?`${e} (does not exist)`:e,name:`environments`,value:e,checked:k.includes(e),onChange:t=>h(t.target.checked?[...k,e]:k.filter(t=>t!==e))},e))]}),M.jsx(i,{query:r,children:()=>a===`all`&&M.jsxs(`small`,{children:[`That includes later ones.`,n&&g.length>0&&` To read ${g.join(`, `)} itself, choose environments by name.`]})})]}),M.jsx(_,{label:`Only keys with these prefixes`,name:`prefixes`,defaultValue:t.key_prefixes?.join(`, `),hint:`The start of a config's key, such as checkout. Separated by commas. Empty for all.`})]})}function q({text:e,all:t}){let n=e(`everywhere`)?void 0:t(`environments`),r=A(e(`prefixes`));if(n?.length===0)throw Error(`Choose at least one environment, or all of them.`);let d=r?.find(e=>/[^\w.:@+~/-]/.test(e));if(d)throw Error(`No key starts with "${d}". A prefix has letters, digits and . _ : @ + ~ - /, and no *.`);return{environments:n,key_prefixes:r}}var J=864e5,Y=`config:secret:read`,X={"A service":[`Reads configs and flags, and reports what it runs, so that it takes part in rollouts.`,r],"A pipeline":[`Changes and deletes configs, adds schemas, and proposes changes. Policies apply.`,s],"A browser":[`Only evaluates flags. It reads no rule and no other config.`,[`config:flag:evaluate`]]};function Z(e,{key:t,...n}){C({title:`The secret of ${n.name}`,label:`Secret`,text:t,kind:e?`wide`:void 0,below:e&&M.jsx(G,{project:e,apiKey:n})})}function Q(e){return M.jsxs(`label`,{className:`choice`,children:[M.jsx(`input`,{type:`radio`,name:`preset`,checked:e.isChosen,onChange:e.onChoose}),M.jsxs(`span`,{children:[e.name,` `,M.jsx(`small`,{children:e.about})]})]})}function $({project:e}){let[t,n]=j.useState(`A service`),[r,d]=j.useState(!1),[P,h]=j.useState(!1),_=w(e),a=t===`A browser`,k=X[t][1],i=t===`A pipeline`&&_.some(e=>e.abstract);return M.jsxs(M.Fragment,{children:[M.jsxs(`fieldset`,{className:`explained`,children:[M.jsx(`legend`,{children:`Who uses it`}),Object.keys(X).map(e=>M.jsx(Q,{name:e,about:X[e][0],isChosen:!r&&e===t,onChoose:()=>{n(e),d(!1)}},e)),M.jsx(Q,{name:`Custom`,about:`You choose each permission.`,isChosen:r,onChoose:()=>d(!0)})]}),!r&&k.map(e=>M.jsx(`input`,{type:`hidden`,name:`permissions`,value:e},e)),r?M.jsx(T,{all:l,chosen:[...k,...P&&!a?[Y]:[]]}):a?M.jsxs(o,{children:[`A web page may publish this key. Anyone can then evaluate the flags in its scope, so limit it to one environment. An operator adds the origin of the page to the setting `,M.jsx(`code`,{children:`http.cors_origins`}),`.`]}):M.jsxs(`div`,{className:`explained`,children:[M.jsx(O,{value:Y,checked:P,onChange:e=>h(e.target.checked)}),M.jsx(`small`,{children:`An application needs this for a config with a password. Whoever has the key then sees it too.`})]}),t===`A pipeline`&&!r&&M.jsx(o,{children:`Schemas belong to the whole project, so only a key for all environments and keys may change them.`}),M.jsx(K,{project:e,isCredential:!0,limits:{environments:i?_.map(({name:e})=>e):void 0}})]})}function ee(){return M.jsxs(M.Fragment,{children:[M.jsx(o,{children:`Its permissions apply in every project, including later ones. Choose only those that the program needs.`}),M.jsx(T,{all:u,chosen:[]})]})}function te(e){E({title:e?`New API key`:`New platform API key`,submit:`Create API key`,content:M.jsxs(M.Fragment,{children:[M.jsxs(`div`,{className:`side-by-side`,children:[M.jsx(_,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The program that uses it.`}),M.jsx(y,{label:`Expires`,name:`days`,options:[[``,`Never`],[`7`,`In 7 days`],[`90`,`In 90 days`],[`365`,`In a year`]]})]}),e?M.jsx($,{project:e}):M.jsx(ee,{}),M.jsx(S,{})]}),action:async t=>{let n=Number(t.text(`days`)),r={name:t.text(`name`),permissions:b(t),expires_at:n?new Date(Date.now()+n*J).toISOString():void 0,networks:x(t),...e?q(t):{}},d=N(e).create(r);Z(e,(await D(d)).body)}})}export{G as a,q as i,Z as n,N as o,K as r,te as t};