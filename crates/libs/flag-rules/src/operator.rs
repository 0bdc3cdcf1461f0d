//! The operators of targeting rules, each with its name and the operands that it takes.

/// What an operator does.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum RuleOperator {
    If,
    And,
    Or,
    /// An operator that evaluates all its operands first.
    Function(RuleFunction),
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum RuleFunction {
    Var,
    Missing,
    MissingSome,
    Fractional,
    Test(RuleTest),
    Arithmetic(RuleArithmetic),
    Cat,
    Substr,
    Merge,
}

/// The functions that return a boolean. The last three return `null` for operands of a wrong type.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum RuleTest {
    Not,
    Truthy,
    Equal,
    NotEqual,
    Identical,
    NotIdentical,
    Less,
    AtMost,
    Greater,
    AtLeast,
    In,
    StartsWith,
    EndsWith,
    SemVer,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum RuleArithmetic {
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Min,
    Max,
}

/// An operator with its name and its number of operands.
#[derive(Debug)]
pub(crate) struct OperatorSyntax {
    pub(crate) name: &'static str,
    pub(crate) operator: RuleOperator,
    pub(crate) operands_min: usize,
    pub(crate) operands_max: usize,
}

/// No limit on the number of operands.
pub(crate) const MANY: usize = usize::MAX;

/// The operators of `JsonLogic` that run a rule for each item of an array. Nested, their work grows exponentially.
pub(crate) const LOOPS: [&str; 6] = ["all", "filter", "map", "none", "reduce", "some"];

pub(crate) static OPERATORS: [OperatorSyntax; 31] = [
    syntax("if", RuleOperator::If, 2, MANY),
    syntax("and", RuleOperator::And, 1, MANY),
    syntax("or", RuleOperator::Or, 1, MANY),
    function("var", RuleFunction::Var, 1, 2),
    function("missing", RuleFunction::Missing, 1, MANY),
    function("missing_some", RuleFunction::MissingSome, 2, 2),
    function("fractional", RuleFunction::Fractional, 1, MANY),
    test("!", RuleTest::Not, 1, 1),
    test("!!", RuleTest::Truthy, 1, 1),
    test("==", RuleTest::Equal, 2, 2),
    test("!=", RuleTest::NotEqual, 2, 2),
    test("===", RuleTest::Identical, 2, 2),
    test("!==", RuleTest::NotIdentical, 2, 2),
    test("<", RuleTest::Less, 2, 3),
    test("<=", RuleTest::AtMost, 2, 3),
    test(">", RuleTest::Greater, 2, 2),
    test(">=", RuleTest::AtLeast, 2, 2),
    test("in", RuleTest::In, 2, 2),
    test("starts_with", RuleTest::StartsWith, 2, 2),
    test("ends_with", RuleTest::EndsWith, 2, 2),
    test("sem_ver", RuleTest::SemVer, 3, 3),
    arithmetic("+", RuleArithmetic::Add, 1, MANY),
    arithmetic("-", RuleArithmetic::Subtract, 1, MANY),
    arithmetic("*", RuleArithmetic::Multiply, 1, MANY),
    arithmetic("/", RuleArithmetic::Divide, 2, MANY),
    arithmetic("%", RuleArithmetic::Remainder, 2, 2),
    arithmetic("min", RuleArithmetic::Min, 1, MANY),
    arithmetic("max", RuleArithmetic::Max, 1, MANY),
    function("cat", RuleFunction::Cat, 1, MANY),
    function("substr", RuleFunction::Substr, 2, 3),
    function("merge", RuleFunction::Merge, 1, MANY),
];

impl OperatorSyntax {
    pub(crate) fn find(name: &str) -> Option<&'static Self> {
        OPERATORS.iter().find(|syntax| syntax.name == name)
    }

    /// Whether a single operand may be written without an array, as in `{"var": "email"}`.
    pub(crate) fn takes_bare_operand(&self) -> bool {
        matches!(
            self.operator,
            RuleOperator::Function(
                RuleFunction::Var
                    | RuleFunction::Missing
                    | RuleFunction::Test(RuleTest::Not | RuleTest::Truthy)
            )
        )
    }
}

const fn syntax(name: &'static str, operator: RuleOperator, min: usize, max: usize) -> OperatorSyntax {
    OperatorSyntax { name, operator, operands_min: min, operands_max: max }
}

const fn function(name: &'static str, function: RuleFunction, min: usize, max: usize) -> OperatorSyntax {
    syntax(name, RuleOperator::Function(function), min, max)
}

const fn test(name: &'static str, test: RuleTest, min: usize, max: usize) -> OperatorSyntax {
    function(name, RuleFunction::Test(test), min, max)
}

const fn arithmetic(
    name: &'static str,
    arithmetic: RuleArithmetic,
    min: usize,
    max: usize,
) -> OperatorSyntax {
    function(name, RuleFunction::Arithmetic(arithmetic), min, max)
}
