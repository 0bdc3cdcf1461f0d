import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{C as t,D as n,E as r,v}from"./codemirror-BsbIISEm.js";import{b as a,y as o}from"./libraries-Dbb_L5dS.js";import{d}from"./index-B8wJYi8g.js";import c from"./TextEditor-pbLXJri2.js";var l=e(a(),1),u=e=>/(?<!\r)\n/.test(e),s=e=>e.includes(`\r
`)&&!u(e),f=e=>e.replaceAll(`\r
`,`
`),p=e=>e.replaceAll(`
`,`\r
`),m=o();function h(e){let{from:t}=e.state.selection.main,n=e.state.doc.lineAt(t),r=n.text.endsWith(`\r`)&&t<n.to?`\r
`:`
`,v=/^[ \t]*/.exec(n.text.slice(0,t-n.from))?.[0]??``;return e.dispatch(e.state.replaceSelection(r+v),{scrollIntoView:!0,userEvent:`input`}),!0}var g=[r.lineSeparator.of(`
`),n.high(t.of([{key:`Enter`,run:h,shift:h}])),v.inputHandler.of(function(e,t,n,r){if(t!==n||t===0||e.state.sliceDoc(t-1,t+1)!==`\r
`)return!1;let v=t-1;return e.dispatch({changes:{from:v,insert:r},selection:{anchor:v+r.length},userEvent:`input.type`}),!0})],_=[g,v.clipboardInputFilter.of(f)];function i({text:e,isSelected:t,onChange:n}){let[r,v]=l.useState(()=>s(e));return r&&u(e)&&v(!1),m.jsxs(m.Fragment,{children:[m.jsx(c,{label:`Text`,plain:r?_:g,json:r?f(e):e,shape:d,isSelected:t,onChange:(e=``)=>n(r?p(e):e)},String(r)),r&&m.jsx(`small`,{children:`The lines of this text end with CRLF, and so do those that you add.`})]})}export{i as default};