import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{b as t,y as n}from"./libraries-BGDtMiLa.js";import{M as r,O as i,Ot as C,St as w,_,a,d,et as u,f,h,i as p,n as m,o,pt as g,st as D,tt as v}from"./states-Cdlw_lMI.js";import{i as y}from"./names-D120pAVS.js";/* empty css              */import{E}from"./index-BFkgYBjZ.js";import{o as x,t as S}from"./fields-CmBjMy1W.js";import{c,l,n as T,o as b,s,t as O}from"./PermissionFields-YCbAk2IX.js";import{t as k}from"./ShownOnce-g2jz9UTu.js";var A=e(t(),1),j=`0.4.0`,M=`The SDK is in no registry, so never install it by name. Set GUARDIAN to the path of a clone of Guardian.`,N=`mvn -f "$GUARDIAN/sdks/java" install -DskipTests`,P=JSON.stringify,F=e=>`<dependency>
  <groupId>guardian.config</groupId>
  <artifactId>${e}</artifactId>
  <version>${j}</version>
</dependency>`;function I({server:e,project:t,environment:n}){let i=[`GUARDIAN_SERVER=${e}`,`GUARDIAN_PROJECT=${t}`,`GUARDIAN_ENVIRONMENT=${n}`];return`${r([`export`,...i])}
printf 'Paste the API key: '; read -rs GUARDIAN_TOKEN; export GUARDIAN_TOKEN; echo`}var L={curl:function({server:e,project:t,environment:n,key:i,hasSecrets:C}){let w=`${e}/api/v1/projects/${t}/environments/${n}/configs/${encodeURIComponent(i)}/content${C?`?reveal=true`:``}`;return{note:`This reads the document once. It does not report, so it is no instance and takes no part in rollouts.`,parts:{Run:`${r([`curl`,`-sS`,`--fail-with-body`,w])} -H "Authorization: Bearer $GUARDIAN_TOKEN"`}}},Go:function({key:e,service:t}){let n=`package main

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
	g, err := guardian.Open(ctx, guardian.Service(${P(t)}), guardian.Key(${P(e)}))
	if err != nil {
		log.Fatal(err)
	}
	defer g.Close()
	// With a struct in place of any, a change that does not fit is rejected.
	config, err := guardian.Bind[any](g, ${P(e)})
	if err != nil {
		log.Panic(err)
	}
	config.OnChange(func(next any) error {
		log.Println(next)
		return nil
	})
	log.Println(config.Get())
	<-ctx.Done()
}`;return{note:`It needs Go 1.25, and a module of your own. ${M}`,parts:{Install:`go mod edit -require guardian.example/guardian@v${j} -replace "guardian.example/guardian=$GUARDIAN/sdks/go"`,"main.go":n,Run:`go run .`}}},Python:function({key:e,service:t}){let n=`import time
from guardian_config import open_guardian

guardian = open_guardian(service=${P(t)}, keys=[${P(e)}])
# With a dataclass or a pydantic model, a change that does not fit is rejected.
config = guardian.bind(${P(e)}, lambda document: document)
while True:
    print(config.get(), flush=True)
    time.sleep(5)`;return{note:`It needs Python 3.10. ${M}`,parts:{Install:`pip install "$GUARDIAN/sdks/python"`,"app.py":n,Run:`python3 app.py`}}},Node:function({key:e,service:t}){let n=`import { openGuardian } from "guardian-config-sdk";

const guardian = await openGuardian({ service: ${P(t)}, keys: [${P(e)}] });
// With a schema of zod or Valibot, a change that does not fit is rejected.
const config = await guardian.bind(${P(e)}, (document) => document);
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => guardian.close().then(() => process.exit()));
}
console.log(config.get());
setInterval(() => console.log(config.get()), 5000);`;return{note:`It needs Node 20. ${M} The first installation can take minutes.`,parts:{Install:`npm install --install-links "$GUARDIAN/sdks/node"`,"app.mjs":n,Run:`node app.mjs`}}},Java:function({key:e,service:t}){let n=`import guardian.config.*;

public class Main {
  public static void main(String[] args) throws Exception {
    Guardian guardian = Guardian.builder().service(${P(t)}).keys(${P(e)}).open();
    // With a record in place of Object, a change that does not fit is rejected.
    Live<Object> config = guardian.bind(${P(e)}, Object.class);
    config.onChange(next -> System.out.println(next));
    System.out.println(config.get());
    Thread.currentThread().join();
  }
}`;return{note:`It needs Java 17. ${M}`,parts:{Install:N,"In pom.xml":F(`guardian-sdk`),"Main.java":n,Run:`mvn -q dependency:copy-dependencies && java -cp 'target/dependency/*' Main.java`}}},"Spring Boot":function({project:e,environment:t,key:n,service:r}){return{note:`It needs Spring Boot 3.2. Only Live values follow a change; @Value keeps its first one. ${M}`,parts:{Install:N,"In pom.xml":F(`guardian-spring-boot-starter`),"In application.properties":`spring.application.name=${r}
spring.config.import=guardian:${e}/${t}/${n}`,"In a configuration class":`// Name the fields of your document.
@ConfigurationProperties
record Settings(String greeting) {}

@Bean
Live<Settings> settings(LiveProperties properties) {
  return properties.bind(Settings.class);
}`}}},Rust:function({key:e,service:t}){return{note:M,parts:{Install:`cargo add guardian-client --path "$GUARDIAN/crates/client"
cargo add serde_json tokio --features tokio/full`,"src/main.rs":`use guardian_client::Guardian;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let guardian = Guardian::builder().service(${P(t)}).key(${P(e)}).open().await?;
    // With a struct in place of Value, a change that does not fit is rejected.
    let config = guardian.bind::<serde_json::Value>(${P(e)}).await?;
    config.on_change(|next| {
        println!("{next}");
        Ok::<(), String>(())
    });
    println!("{}", config.get());
    tokio::signal::ctrl_c().await?;
    guardian.close().await;
    Ok(())
}`,Run:`cargo run`}}},Agent:function({server:e,project:t,environment:n,key:r,service:i}){return{note:`The agent is part of the program guardian. It keeps a file current, so your application needs no library.`,parts:{"agent.toml":`[context]
servers = [${P(e)}]
project = ${P(t)}
environment = ${P(n)}

[instance]
service = ${P(i)}

[[file]]
key = ${P(r)}
path = "config.json"`,Run:`guardian agent --config agent.toml`}}}},R={Pipeline:function(){return{note:`The folder config holds the project. In your CI system, store the API key as the secret GUARDIAN_TOKEN.`,parts:{"Once, and commit the folder":`guardian pull -f config`,"For a pull request":`guardian plan -f config`,"After a merge":`guardian apply -f config --yes`}}},...L,Browser:function({server:e,project:t,environment:n}){return{note:`Give an OFREP provider of OpenFeature this URL, and the API key as its bearer token.`,parts:{"Base URL":`${e}/compat/ofrep/${t}/${n}`}}}},z=n(),B=200;function V({tool:e,target:t}){let{note:n,parts:r}=R[e](t),i=e===`Browser`?r:{"In your shell":I(t),...r};return z.jsxs(z.Fragment,{children:[z.jsx(`p`,{className:`muted`,children:n}),Object.entries(i).map(([e,t])=>z.jsx(f,{label:e,text:t},t))]})}function H({project:e,apiKey:t,tool:n,environments:r}){let[i,d]=A.useState({environment:``,key:``}),u=r.find(e=>e===i.environment)??r[0]??``,f=n!==`Pipeline`&&n!==`Browser`,h=C(`get`,`/projects/{project}/environments/{environment}/configs`,{path:{project:e,environment:u},query:{prefix:t?.key_prefixes??void 0,page_size:B}}),p=D(f?h:void 0),g=p.data?.body.items??[],v=g.find(({key:e})=>e===i.key)??g[0],E=D(v&&C(`get`,`/projects/{project}/environments/{environment}/configs/{key}`,{path:{project:e,environment:u,key:v.key}})),x=p.error??E.error,S={server:w.slice(0,-1),project:e,environment:u,key:v?.key??`${t?.key_prefixes?.[0]??`app.`}settings`,service:y(t?.name??``)||`my-app`,hasSecrets:!!E.data?.body.secrets?.length},c=e=>!!t&&!t.permissions.includes(e),l=[!v&&`The lines read ${S.key} as an example. They fail until ${u} has that config.`,S.hasSecrets&&(!t||c(`config:secret:read`))&&`${S.key} has secret values. The lines work only with an API key that may read secret values.`,n!==`curl`&&c(`fleet:instance:report`)&&`This API key may not report, so the application is not in the fleet and takes no part in rollouts.`];return z.jsxs(z.Fragment,{children:[z.jsxs(`div`,{className:`filters`,children:[n!==`Pipeline`&&z.jsx(_,{label:`Environment`,options:r,value:u,onChange:e=>d({...i,environment:e.target.value})}),v&&z.jsx(_,{label:p.data?.body.next_page_token?`Config (the first ${g.length})`:`Config`,options:g.map(({key:e})=>e),value:v.key,onChange:e=>d({...i,key:e.target.value})})]}),x&&z.jsx(m,{error:x}),p.data&&l.filter(Boolean).map(e=>z.jsx(o,{tone:`warn`,children:e},String(e))),p.isLoading||E.isLoading?z.jsx(a,{}):z.jsx(V,{tool:n,target:S})]})}function U({project:e,apiKey:t}){let n=function(e){let t=(...t)=>t.some(t=>e.includes(t)),n=t(`config:document:read`);return[...n&&t(`config:document:write`,`change:request:propose`)?[`Pipeline`]:[],...n?Object.keys(L):[],...t(`config:flag:evaluate`)?[`Browser`]:[]]}(t?.permissions??[`config:document:read`]),[r,i]=A.useState(n[0]),C=A.useId(),w=u(e),_=t?.environments,a=v(e).filter(({name:e,abstract:t})=>_?.includes(e)??!t).toSorted((e,t)=>Number(!!e.abstract)-Number(!!t.abstract)).map(({name:e})=>e);return r?z.jsxs(`div`,{className:`stack connect`,children:[z.jsxs(`fieldset`,{children:[z.jsx(`legend`,{children:`Connect with`}),z.jsx(`div`,{className:`row`,children:n.map(e=>z.jsxs(`label`,{className:`choice`,children:[z.jsx(`input`,{type:`radio`,name:C,checked:e===r,onChange:()=>i(e)}),e]},e))})]}),z.jsx(p,{query:w,children:()=>a.length>0?z.jsx(H,{project:e,apiKey:t,tool:r,environments:a}):z.jsx(o,{tone:`warn`,children:`There is no environment that an application could read. Add one first.`})})]}):null}function W({project:e,limits:t={},isCredential:n}){let r=u(e),i=v(e),[C,w]=A.useState(),_=C??t.environments??`all`,a=_===`all`?[]:_,f=i.map(({name:e})=>e),m=i.filter(e=>e.abstract).map(({name:e})=>e);return z.jsxs(z.Fragment,{children:[z.jsxs(`fieldset`,{className:`scope`,children:[z.jsx(`legend`,{children:`Environments`}),z.jsxs(`div`,{className:`row`,children:[z.jsx(d,{label:`All environments`,name:`everywhere`,checked:_===`all`,onChange:e=>w(e.target.checked?`all`:[])}),[...new Set([...f,...t.environments??[]])].map(e=>z.jsx(d,{label:r.data&&!f.includes(e)?`${e} (does not exist)`:e,name:`environments`,value:e,checked:a.includes(e),onChange:t=>w(t.target.checked?[...a,e]:a.filter(t=>t!==e))},e))]}),z.jsx(p,{query:r,children:()=>_===`all`&&z.jsxs(`small`,{children:[`That includes later ones.`,n&&m.length>0&&` To read ${m.join(`, `)} itself, choose environments by name.`]})})]}),z.jsx(h,{label:`Only keys with these prefixes`,name:`prefixes`,defaultValue:t.key_prefixes?.join(`, `),hint:`The start of a config's key, such as checkout. Separated by commas. Empty for all.`})]})}function G({text:e,all:t}){let n=e(`everywhere`)?void 0:t(`environments`),r=i(e(`prefixes`));if(n?.length===0)throw Error(`Choose at least one environment, or all of them.`);let C=r?.find(e=>/[^\w.:@+~/-]/.test(e));if(C)throw Error(`No key starts with "${C}". A prefix has letters, digits and . _ : @ + ~ - /, and no *.`);return{environments:n,key_prefixes:r}}var K=864e5,q=`config:secret:read`,J={"A service":[`Reads configs and flags, and reports what it runs, so that it takes part in rollouts.`,c],"A pipeline":[`Changes and deletes configs, adds schemas, and proposes changes. Policies apply.`,s],"A browser":[`Only evaluates flags. It reads no rule and no other config.`,[`config:flag:evaluate`]]};function Y(e,{key:t,...n}){k({title:`The secret of ${n.name}`,label:`Secret`,text:t,kind:`wide`,below:z.jsx(U,{project:e,apiKey:n})})}function X(e){return z.jsxs(`label`,{className:`choice`,children:[z.jsx(`input`,{type:`radio`,name:`preset`,checked:e.isChosen,onChange:e.onChoose}),z.jsxs(`span`,{children:[e.name,` `,z.jsx(`small`,{children:e.about})]})]})}function Z({project:e}){let[t,n]=A.useState(`A service`),[r,i]=A.useState(!1),[C,w]=A.useState(!1),_=v(e),a=t===`A browser`,d=J[t][1],u=t===`A pipeline`&&_.some(e=>e.abstract);return z.jsxs(z.Fragment,{children:[z.jsxs(`fieldset`,{className:`explained`,children:[z.jsx(`legend`,{children:`Who uses it`}),Object.keys(J).map(e=>z.jsx(X,{name:e,about:J[e][0],isChosen:!r&&e===t,onChoose:()=>{n(e),i(!1)}},e)),z.jsx(X,{name:`Custom`,about:`You choose each permission.`,isChosen:r,onChoose:()=>i(!0)})]}),!r&&d.map(e=>z.jsx(`input`,{type:`hidden`,name:`permissions`,value:e},e)),r?z.jsx(T,{all:l,chosen:[...d,...C&&!a?[q]:[]]}):a?z.jsxs(o,{children:[`A web page may publish this key. Anyone can then evaluate the flags in its scope, so limit it to one environment. An operator adds the origin of the page to the setting `,z.jsx(`code`,{children:`http.cors_origins`}),`.`]}):z.jsxs(`div`,{className:`explained`,children:[z.jsx(O,{value:q,checked:C,onChange:e=>w(e.target.checked)}),z.jsx(`small`,{children:`An application needs this for a config with a password. Whoever has the key then sees it too.`})]}),t===`A pipeline`&&!r&&z.jsx(o,{children:`Schemas belong to the whole project, so only a key for all environments and keys may change them.`}),z.jsx(W,{project:e,isCredential:!0,limits:{environments:u?_.map(({name:e})=>e):void 0}})]})}function Q(e){E({title:`New API key`,submit:`Create API key`,content:z.jsxs(z.Fragment,{children:[z.jsxs(`div`,{className:`side-by-side`,children:[z.jsx(h,{label:`Name`,name:`name`,required:!0,maxLength:100,hint:`The program that uses it.`}),z.jsx(_,{label:`Expires`,name:`days`,options:[[``,`Never`],[`7`,`In 7 days`],[`90`,`In 90 days`],[`365`,`In a year`]]})]}),z.jsx(Z,{project:e}),z.jsx(S,{})]}),action:async t=>{let n=Number(t.text(`days`)),r={name:t.text(`name`),permissions:b(t),expires_at:n?new Date(Date.now()+n*K).toISOString():void 0,networks:x(t),...G(t)},i=C(`post`,`/projects/{project}/api-keys`,{path:{project:e},body:r});Y(e,(await g(i)).body)}})}export{U as a,G as i,Y as n,W as r,Q as t};