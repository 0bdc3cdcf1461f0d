import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{b as t,y as n}from"./libraries-Dbb_L5dS.js";import{S,St as f,X,Y,Z,_,a,b,g,i,it as E,kt as m,n as h,o,ot as c,pt as v,x}from"./states-D6AFZSX9.js";import{i as u}from"./layout-BXHvx4WH.js";import{i as ee}from"./names-D120pAVS.js";import{a as y,p,s as te}from"./format-Btlm8JBW.js";/* empty css              */import{D,T}from"./index-B8wJYi8g.js";import{o as ne,t as re}from"./fields-Df4ryMou.js";import{t as ie}from"./EnvironmentBoxes-BCWO7S4W.js";import{t as w}from"./ShownOnce-Ckyy7Xx8.js";import{c as r,l as ae,n as C,o as O,s,t as A,u as oe}from"./PermissionFields-Cjg-cjwg.js";var j=e(t(),1),M=n();function N(e){if(e){let t=`/projects/{project}/api-keys/{api_key}`;return{list:m(`get`,`/projects/{project}/api-keys`,{path:{project:e}}),create:t=>m(`post`,`/projects/{project}/api-keys`,{path:{project:e},body:t}),grant:(n,r)=>m(`post`,`${t}/permissions`,{path:{project:e,api_key:n},body:r}),rotate:(n,r)=>m(`post`,`${t}/rotate`,{path:{project:e,api_key:n},query:r}),revoke:n=>m(`delete`,t,{path:{project:e,api_key:n}})}}return{list:m(`get`,`/api-keys`),create:({permissions:e=[],...t})=>m(`post`,`/api-keys`,{body:{...t,permissions:e}}),grant:(e,t)=>m(`post`,`/api-keys/{platform_key}/permissions`,{path:{platform_key:e},body:t}),rotate:(e,t)=>m(`post`,`/api-keys/{platform_key}/rotate`,{path:{platform_key:e},query:t}),revoke:e=>m(`delete`,`/api-keys/{platform_key}`,{path:{platform_key:e}})}}var P=`change:request:propose`;function se(e){let t=Z(e??``).some(({permissions:e})=>e.includes(P)),n=c({project:e})(P);return!!e&&(!n||t)}function ce(){return M.jsx(S,{label:`Expires`,name:`days`,options:[[``,`In 30 days`],[`7`,`In 7 days`],[`1`,`In a day`]]})}function le(){return M.jsx(o,{children:`An assistant’s key reads and proposes where you can, and reads no secrets. Nothing that it proposes goes live until a person confirms it. That limits only the key: an assistant that can read your sign-in can do all that you can.`})}var F=`0.6.0`,I=`The SDK is in no registry, so never install it by name. Set GUARDIAN to the path of a clone of Guardian.`,L=`mvn -f "$GUARDIAN/sdks/java" install -DskipTests`,R=JSON.stringify,z=e=>`<dependency>
  <groupId>guardian.config</groupId>
  <artifactId>${e}</artifactId>
  <version>${F}</version>
</dependency>`;function B({server:e,project:t,environment:n}){let r=[`GUARDIAN_SERVER=${e}`,`GUARDIAN_PROJECT=${t}`,`GUARDIAN_ENVIRONMENT=${n}`];return`${p([`export`,...r])}
printf 'Paste the API key: '; read -rs GUARDIAN_TOKEN; export GUARDIAN_TOKEN; echo`}var V={curl:function({server:e,project:t,environment:n,key:r,hasSecrets:f}){let X=`${e}/api/v1/projects/${t}/environments/${n}/configs/${encodeURIComponent(r)}/content${f?`?reveal=true`:``}`;return{note:`This reads the document once. It does not report, so it is no instance and takes no part in rollouts.`,parts:{Run:`${p([`curl`,`-sS`,`--fail-with-body`,X])} -H "Authorization: Bearer $GUARDIAN_TOKEN"`}}},Go:function({key:e,service:t}){let n=`package main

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
}`;return{note:`It needs Go 1.27, and a module of your own. ${I}`,parts:{Install:`go mod edit -require guardian.example/guardian@v${F} -replace "guardian.example/guardian=$GUARDIAN/sdks/go"`,"main.go":n,Run:`go run .`}}},Python:function({key:e,service:t}){let n=`import signal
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
    time.sleep(5)`;return{note:`It needs Python 3.15. ${I}`,parts:{Install:`pip install "$GUARDIAN/sdks/python"`,"app.py":n,Run:`python3 app.py`}}},Node:function({key:e,service:t}){let n=`import { openGuardian } from "guardian-config-sdk";

const guardian = await openGuardian({ service: ${R(t)}, keys: [${R(e)}] });
// With a schema of zod or Valibot, a change that does not fit is rejected.
const config = await guardian.bind(${R(e)}, (document) => document);
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => guardian.close().then(() => process.exit()));
}
console.log(config.get());
setInterval(() => console.log(config.get()), 5000);`;return{note:`It needs Node 26. ${I} The first installation can take minutes.`,parts:{Install:`npm install --install-links "$GUARDIAN/sdks/node"`,"app.mjs":n,Run:`node app.mjs`}}},Java:function({key:e,service:t}){let n=`import guardian.config.*;

public class Main {
  public static void main(String[] args) throws Exception {
    Guardian guardian = Guardian.builder().service(${R(t)}).keys(${R(e)}).open();
    // With a record in place of Object, a change that does not fit is rejected.
    Live<Object> config = guardian.bind(${R(e)}, Object.class);
    config.onChange(next -> System.out.println(next));
    System.out.println(config.get());
    Thread.currentThread().join();
  }
}`;return{note:`It needs Java 25 and Maven 3.10. ${I}`,parts:{Install:L,"In pom.xml":z(`guardian-sdk`),"Main.java":n,Run:`mvn -q dependency:copy-dependencies && java -cp 'target/dependency/*' Main.java`}}},"Spring Boot":function({project:e,environment:t,key:n,service:r}){return{note:`This is for Spring Boot 3; Boot 4 needs guardian-spring-boot4-starter. Only Live values follow a change; @Value keeps its first one. ${I}`,parts:{Install:L,"In pom.xml":z(`guardian-spring-boot-starter`),"In application.properties":`spring.application.name=${r}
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
cargo add serde_json tokio --features tokio/full`,"src/main.rs":n,Run:`cargo run`}}},Agent:function({server:e,project:t,environment:n,key:r,service:f}){return{note:`The agent is part of the program guardian. It keeps a file current, so your application needs no library.`,parts:{"agent.toml":`[context]
servers = [${R(e)}]
project = ${R(t)}
environment = ${R(n)}

[instance]
service = ${R(f)}

[[file]]
key = ${R(r)}
path = "config.json"`,Run:`guardian agent --config agent.toml`}}}},H={Pipeline:function(){return{note:`The folder config holds the project. In your CI system, store the API key as the secret GUARDIAN_TOKEN.`,parts:{"Once, and commit the folder":`guardian pull -f config`,"For a pull request":`guardian plan -f config`,"After a merge":`guardian apply -f config --yes`}}},...V,Browser:function({server:e,project:t,environment:n}){return{note:`Give an OFREP provider of OpenFeature this URL, and the API key as its bearer token.`,parts:{"Base URL":`${e}/compat/ofrep/${t}/${n}`}}}},U=200;function ue({tool:e,target:t}){let{note:n,parts:r}=H[e](t),f=e===`Browser`?r:{"In your shell":B(t),...r};return M.jsxs(M.Fragment,{children:[M.jsx(`p`,{className:`muted`,children:n}),Object.entries(f).map(([e,t])=>M.jsx(_,{label:e,text:t},t))]})}function de({project:e,apiKey:t,tool:n,environments:r}){let[X,Y]=j.useState({environment:``,key:``}),Z=r.find(e=>e===X.environment)??r[0]??``,_=n!==`Pipeline`&&n!==`Browser`,b=m(`get`,`/projects/{project}/environments/{environment}/configs`,{path:{project:e,environment:Z},query:{prefix:t?.key_prefixes??void 0,page_size:U}}),g=E(_?b:void 0),i=g.data?.body.items??[],c=i.find(({key:e})=>e===X.key)??i[0],v=E(c&&m(`get`,`/projects/{project}/environments/{environment}/configs/{key}`,{path:{project:e,environment:Z,key:c.key}})),x=g.error??v.error,u={server:f.slice(0,-1),project:e,environment:Z,key:c?.key??`${t?.key_prefixes?.[0]??`app.`}settings`,service:ee(t?.name??``)||`my-app`,hasSecrets:!!v.data?.body.secrets?.length},y=e=>!!t&&!t.permissions.includes(e),p=[!c&&`The lines read ${u.key} as an example. They fail until ${Z} has that config.`,u.hasSecrets&&(!t||y(`config:secret:read`))&&`${u.key} has secret values. The lines work only with an API key that may read secret values.`,n!==`curl`&&y(`fleet:instance:report`)&&`This API key may not report, so the application is not in the fleet and takes no part in rollouts.`];return M.jsxs(M.Fragment,{children:[M.jsxs(`div`,{className:`filters`,children:[n!==`Pipeline`&&M.jsx(S,{label:`Environment`,options:r,value:Z,onChange:e=>Y({...X,environment:e.target.value})}),c&&M.jsx(S,{label:g.data?.body.next_page_token?`Config (the first ${i.length})`:`Config`,options:i.map(({key:e})=>e),value:c.key,onChange:e=>Y({...X,key:e.target.value})})]}),x&&M.jsx(h,{error:x}),g.data&&p.filter(Boolean).map(e=>M.jsx(o,{tone:`warn`,children:e},String(e))),g.isLoading||v.isLoading?M.jsx(a,{}):M.jsx(ue,{tool:n,target:u})]})}function W({project:e,apiKey:t}){let n=function(e){let t=(...t)=>t.some(t=>e.includes(t)),n=t(`config:document:read`);return[...n&&t(`config:document:write`,`change:request:propose`)?[`Pipeline`]:[],...n?Object.keys(V):[],...t(`config:flag:evaluate`)?[`Browser`]:[]]}(t?.permissions??[`config:document:read`]),[r,f]=j.useState(n[0]),Z=j.useId(),_=Y(e),a=t?.environments,b=u(X(e),j.use(x)).filter(({name:e,abstract:t})=>a?.includes(e)??!t).toSorted((e,t)=>Number(!!e.abstract)-Number(!!t.abstract)).map(({name:e})=>e);return r?M.jsxs(`div`,{className:`stack connect`,children:[M.jsxs(`fieldset`,{children:[M.jsx(`legend`,{children:`Connect with`}),M.jsx(`div`,{className:`row`,children:n.map(e=>M.jsxs(`label`,{className:`choice`,children:[M.jsx(`input`,{type:`radio`,name:Z,checked:e===r,onChange:()=>f(e)}),e]},e))})]}),M.jsx(i,{query:_,children:()=>b.length>0?M.jsx(de,{project:e,apiKey:t,tool:r,environments:b}):M.jsx(o,{tone:`warn`,children:`There is no environment that an application could read. Add one first.`})})]}):null}function G({withdrawn:e=[],remaining:t=[],unlisted:n=0}){return M.jsxs(M.Fragment,{children:[e.length>0&&M.jsxs(o,{children:[`These requests of the key have ended: `,M.jsx(`code`,{children:e.join(`, `)}),`. Retry repeats one that you want.`]}),t.length+n>0&&M.jsxs(o,{tone:`warn`,children:[M.jsx(`p`,{children:`What the key has created stays valid. After a leak, revoke what you do not recognise.`}),M.jsxs(`ul`,{className:`violations`,"aria-label":`Still valid`,children:[t.map(({kind:e,id:t})=>M.jsxs(`li`,{children:[e.replace(`api_`,`API `).replace(`_`,` `),` `,M.jsx(`code`,{children:t})]},`${e} ${t}`)),n>0&&M.jsx(`li`,{children:y(n,`unlisted item`)})]})]})]})}function K(e,{name:t,key:n,environments:r}){w({title:`The secret of ${t}`,label:`Secret`,text:n,kind:`wide`,settings:{label:`Receiver for Alertmanager`,text:function(e,t,n,r){return[`receivers:`,...n.flatMap(n=>[`  - name: guardian-${t}-${n}`,`    webhook_configs:`,`      - url: ${e}/api/v1/projects/${t}/environments/${n}/alarms`,`        send_resolved: true`,`        max_alerts: 50`,`        http_config:`,`          authorization: {credentials: ${r}}`])].join(`
`)}(location.origin,e,r??[],n)},below:M.jsxs(`p`,{children:[`Add this to the settings of Alertmanager, and route alerts to it. Give its route `,M.jsx(`code`,{children:`continue: true`}),`,`,` `,M.jsx(`code`,{children:`group_wait: 10s`}),` and `,M.jsx(`code`,{children:`group_interval: 30s`}),`, so that Guardian soon learns when an alarm begins and ends.`]})})}function et(e){D({title:`Connect a monitor`,submit:`Create API key`,content:M.jsxs(M.Fragment,{children:[M.jsx(`p`,{children:`A monitor gets an API key that only sends alarms. An alarm aborts the rollouts that reached its environment before it began, or else undoes the newest change under guard.`}),M.jsx(b,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The monitor that uses it, such as Alertmanager.`}),M.jsx(ie,{project:e,legend:`Environments`,name:`environments`,hint:`Guards in these environments then last at least 15 minutes.`})]}),action:async({text:t,all:n})=>{let r=n(`environments`);if(r.length===0)throw new T(`Choose at least one environment.`);let{body:f}=await v(N(e).create({name:t(`name`),monitor:!0,environments:r}));K(e,f)}})}function q({project:e,limits:t={},isCredential:n}){let r=Y(e),f=X(e),[Z,_]=j.useState(),a=Z??t.environments??`all`,E=a===`all`?[]:a,m=f.map(({name:e})=>e),h=f.filter(e=>e.abstract).map(({name:e})=>e);return M.jsxs(M.Fragment,{children:[M.jsxs(`fieldset`,{className:`scope`,children:[M.jsx(`legend`,{children:`Environments`}),M.jsxs(`div`,{className:`row`,children:[M.jsx(g,{label:`All environments`,name:`everywhere`,checked:a===`all`,onChange:e=>_(e.target.checked?`all`:[])}),[...new Set([...m,...t.environments??[]])].map(e=>M.jsx(g,{label:r.data&&!m.includes(e)?`${e} (does not exist)`:e,name:`environments`,value:e,checked:E.includes(e),onChange:t=>_(t.target.checked?[...E,e]:E.filter(t=>t!==e))},e))]}),M.jsx(i,{query:r,children:()=>a===`all`&&M.jsxs(`small`,{children:[`That includes later ones.`,n&&h.length>0&&` To read ${h.join(`, `)} itself, choose environments by name.`]})})]}),M.jsx(b,{label:`Only keys with these prefixes`,name:`prefixes`,defaultValue:t.key_prefixes?.join(`, `),hint:`The start of a config's key, such as checkout. Separated by commas. Empty for all.`})]})}function J({text:e,all:t}){let n=e(`everywhere`)?void 0:t(`environments`),r=te(e(`prefixes`));if(n?.length===0)throw Error(`Choose at least one environment, or all of them.`);let f=r?.find(e=>/[^\w.:@+~/-]/.test(e));if(f)throw Error(`No key starts with "${f}". A prefix has letters, digits and . _ : @ + ~ - /, and no *.`);return{environments:n,key_prefixes:r}}var tt=864e5,d=`config:secret:read`,l={"A service":[`Reads configs and flags, and reports what it runs, so that it takes part in rollouts.`,r],"A pipeline":[`Changes and deletes configs, adds schemas, and proposes changes. Policies apply.`,s],"A browser":[`Only evaluates flags. It reads no rule and no other config.`,[`config:flag:evaluate`]]};function k(e,t){if(e&&t.monitor)return K(e,t);let{key:n,...r}=t;w({title:`The secret of ${r.name}`,label:`Secret`,text:n,kind:e&&!r.assistant?`wide`:void 0,below:M.jsxs(M.Fragment,{children:[M.jsx(G,{...r}),r.assistant?M.jsxs(`p`,{children:[`Give it to `,M.jsx(`code`,{children:`guardian mcp`}),` as `,M.jsx(`code`,{children:`GUARDIAN_TOKEN`}),`. Its proposals appear in the Inbox of the key’s creator.`]}):e&&M.jsx(W,{project:e,apiKey:r})]})})}function Q(e){return M.jsxs(`label`,{className:`choice`,children:[M.jsx(`input`,{type:`radio`,name:`preset`,checked:e.isChosen,onChange:e.onChoose}),M.jsxs(`span`,{children:[e.name,` `,M.jsx(`small`,{children:e.about})]})]})}function nt({project:e}){let[t,n]=j.useState(`A service`),[r,f]=j.useState(!1),[Y,Z]=j.useState(!1),_=X(e),a=t===`A browser`,b=l[t][1],g=t===`A pipeline`&&_.some(e=>e.abstract);return M.jsxs(M.Fragment,{children:[M.jsxs(`fieldset`,{className:`explained`,children:[M.jsx(`legend`,{children:`Who uses it`}),Object.keys(l).map(e=>M.jsx(Q,{name:e,about:l[e][0],isChosen:!r&&e===t,onChoose:()=>{n(e),f(!1)}},e)),M.jsx(Q,{name:`Custom`,about:`You choose each permission.`,isChosen:r,onChoose:()=>f(!0)})]}),!r&&b.map(e=>M.jsx(`input`,{type:`hidden`,name:`permissions`,value:e},e)),r?M.jsx(C,{all:ae,chosen:[...b,...Y&&!a?[d]:[]]}):a?M.jsxs(o,{children:[`A web page may publish this key. Anyone can then evaluate the flags in its scope, so limit it to one environment. An operator adds the origin of the page to the setting `,M.jsx(`code`,{children:`http.cors_origins`}),`.`]}):M.jsxs(`div`,{className:`explained`,children:[M.jsx(A,{value:d,checked:Y,onChange:e=>Z(e.target.checked)}),M.jsx(`small`,{children:`An application needs this for a config with a password. Whoever has the key then sees it too.`})]}),t===`A pipeline`&&!r&&M.jsx(o,{children:`Schemas belong to the whole project, so only a key for all environments and keys may change them.`}),M.jsx(q,{project:e,isCredential:!0,limits:{environments:g?_.map(({name:e})=>e):void 0}})]})}function rt(){return M.jsxs(M.Fragment,{children:[M.jsx(o,{children:`Its permissions apply in every project, including later ones. Choose only those that the program needs.`}),M.jsx(C,{all:oe,chosen:[]})]})}function it(){return M.jsx(S,{label:`Expires`,name:`days`,options:[[``,`Never`],[`7`,`In 7 days`],[`90`,`In 90 days`],[`365`,`In a year`]]})}function $({project:e,isOnlyForAssistant:t}){let[n,r]=j.useState(t);return M.jsxs(M.Fragment,{children:[M.jsxs(`div`,{className:`side-by-side`,children:[M.jsx(b,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The program that uses it.`}),n?M.jsx(ce,{}):M.jsx(it,{})]}),e&&!t&&M.jsx(g,{label:`For an assistant`,checked:n,onChange:({target:e})=>r(e.checked)}),e?n?M.jsxs(M.Fragment,{children:[M.jsx(`input`,{type:`hidden`,name:`assistant`,value:`true`}),M.jsx(le,{}),M.jsx(q,{project:e})]}):M.jsx(nt,{project:e}):M.jsx(rt,{}),!n&&M.jsx(re,{})]})}function at(e,t=!1){D({title:t?`New API key for an assistant`:e?`New API key`:`New platform API key`,submit:`Create API key`,content:M.jsx($,{project:e,isOnlyForAssistant:t}),action:async t=>{let n=Number(t.text(`days`)),r={name:t.text(`name`),...t.text(`assistant`)?{assistant:!0}:{permissions:O(t)},expires_at:n?new Date(Date.now()+n*tt).toISOString():void 0,networks:ne(t),...e?J(t):{}},f=N(e).create(r);k(e,(await v(f)).body)}})}export{et as a,se as c,J as i,N as l,k as n,G as o,q as r,W as s,at as t};