// Prints the public interface of the package in a folder, with one line for each thing that a program may rely on.
// A compatible change only adds lines: parameters have no names, and a function has a line for each number of arguments.

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const folder = process.argv[2];
const ts = createRequire(join(folder, 'package.json'))('typescript');
const read = (name) => JSON.parse(readFileSync(join(folder, name), 'utf8'));

const { fileNames, options } = ts.parseJsonConfigFileContent(read('tsconfig.json'), ts.sys, folder);
const program = ts.createProgram(fileNames, { ...options, typeRoots: [join(folder, 'node_modules/@types')] });
const checker = program.getTypeChecker();
const listed = new Set();

function text(type, flags = 0) {
  const { NoTruncation, UseAliasDefinedOutsideCurrentScope } = ts.TypeFormatFlags;
  return checker.typeToString(type, undefined, NoTruncation | UseAliasDefinedOutsideCurrentScope | flags);
}

function generics(parameters = []) {
  const bounded = (one) => (one.getConstraint() ? `${text(one)} extends ${text(one.getConstraint())}` : text(one));
  return parameters.length > 0 ? `<${parameters.map(bounded).join(', ')}>` : '';
}

/** To a caller, `name?: T` is the same as `name: T = value`. */
function parameterType(parameter) {
  const { questionToken, type } = parameter.valueDeclaration;
  return questionToken && type ? checker.getTypeFromTypeNode(type) : checker.getTypeOfSymbol(parameter);
}

function listSignature(name, signature) {
  const parameters = signature.parameters.map((one) => one.valueDeclaration);
  const types = signature.parameters.map((one) => text(parameterType(one)));
  const required = parameters.filter((one) => !checker.isOptionalParameter(one) && !one.dotDotDotToken).length;

  for (let count = required; count <= parameters.length; count++) {
    const given = types.slice(0, count).join(', ');
    console.log(`${name}${generics(signature.typeParameters)}(${given}): ${text(signature.getReturnType())}`);
  }
}

function listValue(name, type) {
  const signatures = type.getCallSignatures();
  if (signatures.length === 0) console.log(`${name}: ${text(type)}`);
  for (const signature of signatures) listSignature(name, signature);
}

function isPublic(member) {
  const declaration = member.valueDeclaration;
  if (!declaration) return false;
  const isPrivate = ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private;
  return !isPrivate && !ts.isPrivateIdentifier(declaration.name);
}

function listMembers(name, type) {
  const members = checker.getPropertiesOfType(type).filter(isPublic);
  const isOptional = (member) => (member.flags & ts.SymbolFlags.Optional) !== 0;

  for (const member of members) {
    listValue(`${name}.${member.name}${isOptional(member) ? '?' : ''}`, checker.getTypeOfSymbol(member));
  }
  if (members.length > 0 && members.every(isOptional)) console.log(`${name} has no required member`);
}

/** Lists the types of this package that a declaration names outside its code, whether they are exported or not. */
function listNamedTypes(node) {
  if (ts.isBlock(node) || (ts.isClassElement(node) && node.name && !isPublic(checker.getSymbolAtLocation(node.name)))) {
    return;
  }
  if (ts.isTypeReferenceNode(node)) {
    const symbol = resolve(checker.getSymbolAtLocation(node.typeName));
    const isOwn = symbol.declarations?.some((one) => fileNames.includes(one.getSourceFile().fileName));
    if (isOwn && !(symbol.flags & ts.SymbolFlags.TypeParameter)) listSymbol(symbol.name, symbol);
  }
  ts.forEachChild(node, listNamedTypes);
}

function resolve(symbol) {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

function listSymbol(name, symbol) {
  if (listed.has(name)) return;
  listed.add(name);

  const declared = checker.getDeclaredTypeOfSymbol(symbol);
  if (symbol.flags & ts.SymbolFlags.TypeAlias) {
    console.log(`${text(declared)} = ${text(declared, ts.TypeFormatFlags.InTypeAlias)}`);
  } else if (symbol.flags & (ts.SymbolFlags.Interface | ts.SymbolFlags.Class)) {
    listMembers(`${name}${generics(declared.typeParameters)}`, declared);
  } else {
    listValue(name, checker.getTypeOfSymbol(symbol));
  }

  if (symbol.flags & ts.SymbolFlags.Class) {
    const statics = checker.getTypeOfSymbol(symbol);
    for (const signature of statics.getConstructSignatures()) listSignature(`new ${name}`, signature);
    listMembers(`typeof ${name}`, statics);
  }
  symbol.declarations.forEach(listNamedTypes);
}

for (const [entry, conditions] of Object.entries(read('package.json').exports)) {
  const target = conditions.default ?? conditions;
  if (!target.endsWith('.js')) continue;
  const source = program.getSourceFile(join(folder, target.replace('dist', 'src').replace(/js$/, 'ts')));

  for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(source))) {
    const symbol = resolve(exported);
    const isTypeOnly = exported.declarations.some(ts.isTypeOnlyExportDeclaration);
    console.log(`"${entry}" exports ${exported.name}`);
    if (symbol.flags & ts.SymbolFlags.Value && !isTypeOnly) console.log(`"${entry}" exports the value ${exported.name}`);
    listSymbol(exported.name, symbol);
  }
}
