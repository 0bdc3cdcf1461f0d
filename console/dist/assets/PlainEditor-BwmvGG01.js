import{r as e}from"./rolldown-runtime-BLXQ4ufn.js";import{C as t,D as n,E as c,v}from"./codemirror-BsbIISEm.js";import{b as a,y}from"./libraries-Dbb_L5dS.js";import{f}from"./index-Bl6upH10.js";import{r}from"./controls-COe_45Fo.js";import l from"./TextEditor-B04ykqCu.js";var u=e(a(),1),d=e=>/(?<!\r)\n/.test(e),s=e=>e.includes(`\r
`)&&!d(e),p=e=>e.replaceAll(`\r
`,`
`),m=e=>e.replaceAll(`
`,`\r
`),h=y();function g(e){let{from:t}=e.state.selection.main,n=e.state.doc.lineAt(t),c=n.text.endsWith(`\r`)&&t<n.to?`\r
`:`
`,v=/^[ \t]*/.exec(n.text.slice(0,t-n.from))?.[0]??``;return e.dispatch(e.state.replaceSelection(c+v),{scrollIntoView:!0,userEvent:`input`}),!0}var _=[c.lineSeparator.of(`
`),n.high(t.of([{key:`Enter`,run:g,shift:g}])),v.inputHandler.of(function(e,t,n,c){if(t!==n||t===0||e.state.sliceDoc(t-1,t+1)!==`\r
`)return!1;let v=t-1;return e.dispatch({changes:{from:v,insert:c},selection:{anchor:v+c.length},userEvent:`input.type`}),!0})],i=[_,v.clipboardInputFilter.of(p)];function o({text:e,isSelected:t,onChange:n}){let[c,v]=u.useState(()=>s(e));return c&&d(e)&&v(!1),h.jsxs(h.Fragment,{children:[h.jsx(l,{label:`Text`,plain:c?i:_,json:c?p(e):e,shape:f,isSelected:t,onChange:(e=``)=>n(c?m(e):e)},String(c)),e.includes(`\r
`)&&h.jsxs(`div`,{className:`row`,children:[h.jsx(`small`,{children:c?`The lines of this text end with CRLF, and so do those that you add.`:`Some lines of this text end with CRLF.`}),h.jsx(r,{onClick:()=>n(p(e)),children:`End all lines with LF`})]})]})}export{o as default};