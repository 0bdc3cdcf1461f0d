import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{b as t,y as n}from"./libraries-Dbb_L5dS.js";import{J as ie,K,L,R,_t as C,a,i,n as y,o,tt as f,ut as S,z}from"./states-sU41IoeP.js";import{a as h,c,i as _,l,u}from"./controls-COe_45Fo.js";import{i as b}from"./layout-BXHvx4WH.js";import{i as ee}from"./names-D120pAVS.js";import{a as x,p,s}from"./format-BQrjIVYX.js";/* empty css              */import{E,O}from"./index-Bl6upH10.js";import{t as w}from"./apiKeyCalls-C7i2Goxc.js";import{o as te,t as ne}from"./fields-DAFoJO8h.js";import{t as re}from"./EnvironmentBoxes-Bg5DzfkJ.js";import{t as D}from"./ShownOnce-DTk9jBAM.js";import{c as r,l as T,n as k,o as A,s as j,t as ae,u as oe}from"./PermissionFields-BL-NZ6H5.js";var M=e(t(),1),N=n(),P=`change:request:propose`;function se(e){let t=z(e??``).some(({permissions:e})=>e.includes(P)),n=ie({project:e})(P);return!!e&&(!n||t)}function ce(){return N.jsx(u,{label:`Expires`,name:`days`,options:[[``,`In 30 days`],[`7`,`In 7 days`],[`1`,`In a day`]]})}function le(){return N.jsx(o,{children:`An assistant’s key reads and proposes where you can, and reads no secrets. Nothing that it proposes goes live until a person confirms it. That limits only the key: an assistant that can read your sign-in can do all that you can.`})}var F=`0.6.0`,I=`The SDK is in no registry, so never install it by name. Set GUARDIAN to the path of a clone of Guardian.`,g=`mvn -f "$GUARDIAN/sdks/java" install -DskipTests`,d=JSON.stringify,m=e=>`<dependency>
  <groupId>guardian.config</groupId>
  <artifactId>${e}</artifactId>
  <version>${F}</version>
</dependency>`;function B({server:e,project:t,environment:n}){let r=[`GUARDIAN_SERVER=${e}`,`GUARDIAN_PROJECT=${t}`,`GUARDIAN_ENVIRONMENT=${n}`];return`${p([`export`,...r])}
printf 'Paste the API key: '; read -rs GUARDIAN_TOKEN; export GUARDIAN_TOKEN; echo`}var V={curl:function({server:e,project:t,environment:n,key:r,hasSecrets:K}){let L=`${e}/api/v1/projects/${t}/environments/${n}/configs/${encodeURIComponent(r)}/content${K?`?reveal=true`:``}`;return{note:`This reads the document once. It does not report, so it is no instance and takes no part in rollouts.`,parts:{Run:`${p([`curl`,`-sS`,`--fail-with-body`,L])} -H "Authorization: Bearer $GUARDIAN_TOKEN"`}}},Go:function({key:e,service:t}){let n=`package main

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
	g, err := guardian.Open(ctx, guardian.Service(${d(t)}), guardian.Key(${d(e)}))
	if err != nil {
		log.Fatal(err)
	}
	defer g.Close()
	// With a struct in place of any, a change that does not fit is rejected.
	config, err := guardian.Bind[any](g, ${d(e)})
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
guardian = open_guardian(service=${d(t)}, keys=[${d(e)}])
# With a dataclass or a pydantic model, a change that does not fit is rejected.
config = guardian.bind(${d(e)}, lambda document: document)
while True:
    print(config.get(), flush=True)
    time.sleep(5)`;return{note:`It needs Python 3.15. ${I}`,parts:{Install:`pip install "$GUARDIAN/sdks/python"`,"app.py":n,Run:`python3 app.py`}}},Node:function({key:e,service:t}){let n=`import { openGuardian } from "guardian-config-sdk";

const guardian = await openGuardian({ service: ${d(t)}, keys: [${d(e)}] });
// With a schema of zod or Valibot, a change that does not fit is rejected.
const config = await guardian.bind(${d(e)}, (document) => document);
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => guardian.close().then(() => process.exit()));
}
console.log(config.get());
setInterval(() => console.log(config.get()), 5000);`;return{note:`It needs Node 26. ${I} The first installation can take minutes.`,parts:{Install:`npm install --install-links "$GUARDIAN/sdks/node"`,"app.mjs":n,Run:`node app.mjs`}}},Java:function({key:e,service:t}){let n=`import guardian.config.*;

public class Main {
  public static void main(String[] args) throws Exception {
    Guardian guardian = Guardian.builder().service(${d(t)}).keys(${d(e)}).open();
    // With a record in place of Object, a change that does not fit is rejected.
    Live<Object> config = guardian.bind(${d(e)}, Object.class);
    config.onChange(next -> System.out.println(next));
    System.out.println(config.get());
    Thread.currentThread().join();
  }
}`;return{note:`It needs Java 25 and Maven 3.10. ${I}`,parts:{Install:g,"In pom.xml":m(`guardian-sdk`),"Main.java":n,Run:`mvn -q dependency:copy-dependencies && java -cp 'target/dependency/*' Main.java`}}},"Spring Boot":function({project:e,environment:t,key:n,service:r}){return{note:`This is for Spring Boot 3; Boot 4 needs guardian-spring-boot4-starter. Only Live values follow a change; @Value keeps its first one. ${I}`,parts:{Install:g,"In pom.xml":m(`guardian-spring-boot-starter`),"In application.properties":`spring.application.name=${r}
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
    let guardian = Guardian::builder().service(${d(t)}).key(${d(e)}).open().await?;
    // With a struct in place of Value, a change that does not fit is rejected.
    let config = guardian.bind::<serde_json::Value>(${d(e)}).await?;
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
cargo add serde_json tokio --features tokio/full`,"src/main.rs":n,Run:`cargo run`}}},Agent:function({server:e,project:t,environment:n,key:r,service:K}){return{note:`The agent is part of the program guardian. It keeps a file current, so your application needs no library.`,parts:{"agent.toml":`[context]
servers = [${d(e)}]
project = ${d(t)}
environment = ${d(n)}

[instance]
service = ${d(K)}

[[file]]
key = ${d(r)}
path = "config.json"`,Run:`guardian agent --config agent.toml`}}}},H={Pipeline:function(){return{note:`The folder config holds the project. In your CI system, store the API key as the secret GUARDIAN_TOKEN.`,parts:{"Once, and commit the folder":`guardian pull -f config`,"For a pull request":`guardian plan -f config`,"After a merge":`guardian apply -f config --yes`}}},...V,Browser:function({server:e,project:t,environment:n}){return{note:`Give an OFREP provider of OpenFeature this URL, and the API key as its bearer token.`,parts:{"Base URL":`${e}/compat/ofrep/${t}/${n}`}}}},U=200;function ue({tool:e,target:t}){let{note:n,parts:r}=H[e](t),K=e===`Browser`?r:{"In your shell":B(t),...r};return N.jsxs(N.Fragment,{children:[N.jsx(`p`,{className:`muted`,children:n}),Object.entries(K).map(([e,t])=>N.jsx(h,{label:e,text:t},t))]})}function de({project:e,apiKey:t,tool:n,environments:r}){let[L,R]=M.useState({environment:``,key:``}),i=r.find(e=>e===L.environment)??r[0]??``,f=n!==`Pipeline`&&n!==`Browser`,z=C(`get`,`/projects/{project}/environments/{environment}/configs`,{path:{project:e,environment:i},query:{prefix:t?.key_prefixes??void 0,page_size:U}}),h=K(f?z:void 0),c=h.data?.body.items??[],_=c.find(({key:e})=>e===L.key)??c[0],l=K(_&&C(`get`,`/projects/{project}/environments/{environment}/configs/{key}`,{path:{project:e,environment:i,key:_.key}})),b=h.error??l.error,x={server:S.slice(0,-1),project:e,environment:i,key:_?.key??`${t?.key_prefixes?.[0]??`app.`}settings`,service:ee(t?.name??``)||`my-app`,hasSecrets:!!l.data?.body.secrets?.length},p=e=>!!t&&!t.permissions.includes(e),s=[!_&&`The lines read ${x.key} as an example. They fail until ${i} has that config.`,x.hasSecrets&&(!t||p(`config:secret:read`))&&`${x.key} has secret values. The lines work only with an API key that may read secret values.`,n!==`curl`&&p(`fleet:instance:report`)&&`This API key may not report, so the application is not in the fleet and takes no part in rollouts.`];return N.jsxs(N.Fragment,{children:[N.jsxs(`div`,{className:`filters`,children:[n!==`Pipeline`&&N.jsx(u,{label:`Environment`,options:r,value:i,onChange:e=>R({...L,environment:e.target.value})}),_&&N.jsx(u,{label:h.data?.body.next_page_token?`Config (the first ${c.length})`:`Config`,options:c.map(({key:e})=>e),value:_.key,onChange:e=>R({...L,key:e.target.value})})]}),b&&N.jsx(y,{error:b}),h.data&&s.filter(Boolean).map(e=>N.jsx(o,{tone:`warn`,children:e},String(e))),h.isLoading||l.isLoading?N.jsx(a,{}):N.jsx(ue,{tool:n,target:x})]})}function W({project:e,apiKey:t}){let n=function(e){let t=(...t)=>t.some(t=>e.includes(t)),n=t(`config:document:read`);return[...n&&t(`config:document:write`,`change:request:propose`)?[`Pipeline`]:[],...n?Object.keys(V):[],...t(`config:flag:evaluate`)?[`Browser`]:[]]}(t?.permissions??[`config:document:read`]),[r,K]=M.useState(n[0]),C=M.useId(),a=L(e),y=t?.environments,f=b(R(e),M.use(l)).filter(({name:e,abstract:t})=>y?.includes(e)??!t).toSorted((e,t)=>Number(!!e.abstract)-Number(!!t.abstract)).map(({name:e})=>e);return r?N.jsxs(`div`,{className:`stack connect`,children:[N.jsxs(`fieldset`,{children:[N.jsx(`legend`,{children:`Connect with`}),N.jsx(`div`,{className:`row`,children:n.map(e=>N.jsxs(`label`,{className:`choice`,children:[N.jsx(`input`,{type:`radio`,name:C,checked:e===r,onChange:()=>K(e)}),e]},e))})]}),N.jsx(i,{query:a,children:()=>f.length>0?N.jsx(de,{project:e,apiKey:t,tool:r,environments:f}):N.jsx(o,{tone:`warn`,children:`There is no environment that an application could read. Add one first.`})})]}):null}function G({withdrawn:e=[],remaining:t=[],unlisted:n=0}){return N.jsxs(N.Fragment,{children:[e.length>0&&N.jsxs(o,{children:[`These requests of the key have ended: `,N.jsx(`code`,{children:e.join(`, `)}),`. Retry repeats one that you want.`]}),t.length+n>0&&N.jsxs(o,{tone:`warn`,children:[N.jsx(`p`,{children:`What the key has created stays valid. After a leak, revoke what you do not recognise.`}),N.jsxs(`ul`,{className:`violations`,"aria-label":`Still valid`,children:[t.map(({kind:e,id:t})=>N.jsxs(`li`,{children:[e.replace(`api_`,`API `).replace(`_`,` `),` `,N.jsx(`code`,{children:t})]},`${e} ${t}`)),n>0&&N.jsx(`li`,{children:x(n,`unlisted item`)})]})]})]})}function v(e,{name:t,key:n,environments:r}){D({title:`The secret of ${t}`,label:`Secret`,text:n,kind:`wide`,settings:{label:`Receiver for Alertmanager`,text:function(e,t,n,r){return[`receivers:`,...n.flatMap(n=>[`  - name: guardian-${t}-${n}`,`    webhook_configs:`,`      - url: ${e}/api/v1/projects/${t}/environments/${n}/alarms`,`        send_resolved: true`,`        max_alerts: 50`,`        http_config:`,`          authorization: {credentials: ${r}}`])].join(`
`)}(location.origin,e,r??[],n)},below:N.jsxs(`p`,{children:[`Add this to the settings of Alertmanager, and route alerts to it. Give its route `,N.jsx(`code`,{children:`continue: true`}),`,`,` `,N.jsx(`code`,{children:`group_wait: 10s`}),` and `,N.jsx(`code`,{children:`group_interval: 30s`}),`, so that Guardian soon learns when an alarm begins and ends.`]})})}function et(e){O({title:`Connect a monitor`,submit:`Create API key`,content:N.jsxs(N.Fragment,{children:[N.jsx(`p`,{children:`A monitor gets an API key that only sends alarms. An alarm aborts the rollouts that reached its environment before it began, or else undoes the newest change under guard.`}),N.jsx(c,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The monitor that uses it, such as Alertmanager.`}),N.jsx(re,{project:e,legend:`Environments`,name:`environments`,hint:`Guards in these environments then last at least 15 minutes.`})]}),action:async({text:t,all:n})=>{let r=n(`environments`);if(r.length===0)throw new E(`Choose at least one environment.`);let{body:K}=await f(w(e).create({name:t(`name`),monitor:!0,environments:r}));v(e,K)}})}function q({project:e,limits:t={},isCredential:n}){let r=L(e),K=R(e),[C,a]=M.useState(),y=C??t.environments??`all`,o=y===`all`?[]:y,f=K.map(({name:e})=>e),S=K.filter(e=>e.abstract).map(({name:e})=>e);return N.jsxs(N.Fragment,{children:[N.jsxs(`fieldset`,{className:`scope`,children:[N.jsx(`legend`,{children:`Environments`}),N.jsxs(`div`,{className:`row`,children:[N.jsx(_,{label:`All environments`,name:`everywhere`,checked:y===`all`,onChange:e=>a(e.target.checked?`all`:[])}),[...new Set([...f,...t.environments??[]])].map(e=>N.jsx(_,{label:r.data&&!f.includes(e)?`${e} (does not exist)`:e,name:`environments`,value:e,checked:o.includes(e),onChange:t=>a(t.target.checked?[...o,e]:o.filter(t=>t!==e))},e))]}),N.jsx(i,{query:r,children:()=>y===`all`&&N.jsxs(`small`,{children:[`That includes later ones.`,n&&S.length>0&&` To read ${S.join(`, `)} itself, a key that may not write schemas needs environments by name.`]})})]}),N.jsx(c,{label:`Only keys with these prefixes`,name:`prefixes`,defaultValue:t.key_prefixes?.join(`, `),hint:`The start of a config's key, such as checkout. Separated by commas. Empty for all.`})]})}function J({text:e,all:t}){let n=e(`everywhere`)?void 0:t(`environments`),r=s(e(`prefixes`));if(n?.length===0)throw Error(`Choose at least one environment, or all of them.`);let K=r?.find(e=>/[^\w.:@+~/-]/.test(e));if(K)throw Error(`No key starts with "${K}". A prefix has letters, digits and . _ : @ + ~ - /, and no *.`);return{environments:n,key_prefixes:r}}var tt=864e5,Y=`config:secret:read`,X={"A service":[`Reads configs and flags, and reports what it runs, so that it takes part in rollouts.`,r],"A pipeline":[`Changes and deletes configs, adds schemas, and proposes changes. Policies apply.`,j],"A browser":[`Only evaluates flags. It reads no rule and no other config.`,[`config:flag:evaluate`]]};function Z(e,t){if(e&&t.monitor)return v(e,t);let{key:n,...r}=t;D({title:`The secret of ${r.name}`,label:`Secret`,text:n,kind:e&&!r.assistant?`wide`:void 0,below:N.jsxs(N.Fragment,{children:[N.jsx(G,{...r}),r.assistant?N.jsxs(`p`,{children:[`Give it to `,N.jsx(`code`,{children:`guardian mcp`}),` as `,N.jsx(`code`,{children:`GUARDIAN_TOKEN`}),`. Its proposals appear in the Inbox of the key’s creator.`]}):e&&N.jsx(W,{project:e,apiKey:r})]})})}function Q(e){return N.jsxs(`label`,{className:`choice`,children:[N.jsx(`input`,{type:`radio`,name:`preset`,checked:e.isChosen,onChange:e.onChoose}),N.jsxs(`span`,{children:[e.name,` `,N.jsx(`small`,{children:e.about})]})]})}function nt({project:e}){let[t,n]=M.useState(`A service`),[r,K]=M.useState(!1),[L,R]=M.useState(!1),C=t===`A browser`,a=X[t][1];return N.jsxs(N.Fragment,{children:[N.jsxs(`fieldset`,{className:`explained`,children:[N.jsx(`legend`,{children:`Who uses it`}),Object.keys(X).map(e=>N.jsx(Q,{name:e,about:X[e][0],isChosen:!r&&e===t,onChoose:()=>{n(e),K(!1)}},e)),N.jsx(Q,{name:`Custom`,about:`You choose each permission.`,isChosen:r,onChoose:()=>K(!0)})]}),!r&&a.map(e=>N.jsx(`input`,{type:`hidden`,name:`permissions`,value:e},e)),r?N.jsx(k,{all:T,chosen:[...a,...L&&!C?[Y]:[]]}):C?N.jsxs(o,{children:[`A web page may publish this key. Anyone can then evaluate the flags in its scope, so limit it to one environment. An operator adds the origin of the page to the setting `,N.jsx(`code`,{children:`http.cors_origins`}),`.`]}):N.jsxs(`div`,{className:`explained`,children:[N.jsx(ae,{value:Y,checked:L,onChange:e=>R(e.target.checked)}),N.jsx(`small`,{children:`An application needs this for a config with a password. Whoever has the key then sees it too.`})]}),t===`A pipeline`&&!r&&N.jsx(o,{children:`Schemas belong to the whole project, so only a key for all environments and keys may change them.`}),N.jsx(q,{project:e,isCredential:!0})]})}function rt(){return N.jsxs(N.Fragment,{children:[N.jsx(o,{children:`Its permissions apply in every project, including later ones. Choose only those that the program needs.`}),N.jsx(k,{all:oe,chosen:[]})]})}function it(){return N.jsx(u,{label:`Expires`,name:`days`,options:[[``,`Never`],[`7`,`In 7 days`],[`90`,`In 90 days`],[`365`,`In a year`]]})}function $({project:e,isOnlyForAssistant:t}){let[n,r]=M.useState(t);return N.jsxs(N.Fragment,{children:[N.jsxs(`div`,{className:`side-by-side`,children:[N.jsx(c,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The program that uses it.`}),n?N.jsx(ce,{}):N.jsx(it,{})]}),e&&!t&&N.jsx(_,{label:`For an assistant`,checked:n,onChange:({target:e})=>r(e.checked)}),e?n?N.jsxs(N.Fragment,{children:[N.jsx(`input`,{type:`hidden`,name:`assistant`,value:`true`}),N.jsx(le,{}),N.jsx(q,{project:e})]}):N.jsx(nt,{project:e}):N.jsx(rt,{}),!n&&N.jsx(ne,{})]})}function at(e,t=!1){O({title:t?`New API key for an assistant`:e?`New API key`:`New platform API key`,submit:`Create API key`,content:N.jsx($,{project:e,isOnlyForAssistant:t}),action:async t=>{let n=Number(t.text(`days`)),r={name:t.text(`name`),...t.text(`assistant`)?{assistant:!0}:{permissions:A(t)},expires_at:n?new Date(Date.now()+n*tt).toISOString():void 0,networks:te(t),...e?J(t):{}},K=w(e).create(r);Z(e,(await f(K)).body)}})}export{et as a,se as c,J as i,Z as n,G as o,q as r,W as s,at as t};