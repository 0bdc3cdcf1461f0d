//! Turns the options of `guardian flag set` into the new definition of a flag. It makes no request.

use super::kill::KillSwitch;
use super::object::{TextObject, loose_value, quoted};
use super::segments::SegmentBranches;
use super::split::{VariantSplit, require_variant};
use super::summary::{DEFAULT, DISABLED, ENABLED, STATE, TARGETING, TargetingForm, VARIANTS};
use clap::Args;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// What `guardian flag set` changes.
#[derive(Args, Debug)]
pub struct FlagEditArgs {
    /// Switch the flag on
    #[arg(long)]
    on: bool,
    #[command(flatten)]
    variants: VariantArgs,
    #[command(flatten)]
    rule: RuleArgs,
    /// The whole definition, in the format of flagd: JSON, @FILE, or - for standard input
    #[arg(long, value_name = "DEFINITION", conflicts_with_all = ["VariantArgs", "RuleArgs"])]
    definition: Option<String>,
}

#[derive(Args, Debug)]
struct VariantArgs {
    /// Add or change a variant. A value that is not JSON is a string; without one, it is the name. May be repeated
    #[arg(long = "variant", value_name = "NAME[=VALUE]")]
    added: Vec<String>,
    /// Remove a variant. May be repeated
    #[arg(long = "remove-variant", value_name = "NAME")]
    removed: Vec<String>,
    /// The variant that is served unless a rule chooses one. Default for a new flag: the first
    #[arg(long, value_name = "VARIANT")]
    default: Option<String>,
}

#[derive(Args, Debug)]
struct RuleArgs {
    /// Percentages of users, such as on=25 or a=30,b=30. The only other variant, or the default one, gets the rest
    #[arg(long, value_name = "LIST", value_parser = VariantSplit::parse)]
    split: Option<VariantSplit>,
    /// Allow --split to replace a rule that is more than percentages
    #[arg(long, requires = "split")]
    replace_rule: bool,
    /// Serve a variant, by default `on`, to a segment, before the percentages or the rule apply. May be repeated, in
    /// the order in which the segments apply
    #[arg(long = "segment", value_name = "NAME[=VARIANT]")]
    segments: Vec<String>,
    /// Put a segment before the others, such as a block list. A user gets the variant of the first segment that matches
    #[arg(long, value_name = "NAME")]
    first_segment: Option<String>,
    /// Stop serving a variant to a segment. May be repeated
    #[arg(long = "remove-segment", value_name = "NAME")]
    removed_segments: Vec<String>,
    /// The targeting rule: JSON, @FILE, or - for standard input
    #[arg(long, value_name = "RULE", conflicts_with = "split")]
    targeting: Option<String>,
    /// Remove the rule or the percentages
    #[arg(long, conflicts_with_all = ["split", "targeting"])]
    no_targeting: bool,
}

/// A change to a flag, with its files read.
#[derive(Debug, Default)]
pub struct FlagEdit {
    is_on: Option<bool>,
    definition: Option<TextObject>,
    added: TextObject,
    removed: Vec<String>,
    default: Option<String>,
    rule: RuleEdit,
    segments: Vec<String>,
    first_segment: Option<String>,
    removed_segments: Vec<String>,
    kill: KillEdit,
}

#[derive(Debug, Default)]
enum KillEdit {
    /// A killed flag stays killed. The edit applies to the rule that it keeps.
    #[default]
    Keep,
    Begin {
        variant: Option<String>,
    },
    End,
}

#[derive(Debug, Default)]
enum RuleEdit {
    #[default]
    Keep,
    Remove,
    Replace(TextObject),
    Split {
        split: VariantSplit,
        replaces_rule: bool,
    },
}

/// The result of an edit.
#[derive(Debug, Default)]
pub struct EditedFlag {
    pub definition: TextObject,
    /// The members that the edit has set, whether or not their values are new.
    pub given: TextObject,
}

impl FlagEditArgs {
    /// Reads the values and the files of the options.
    pub fn read(self) -> Result<FlagEdit> {
        let Self { on, variants: VariantArgs { added: terms, removed, default }, rule, definition } = self;
        let mut added = TextObject::default();
        for term in &terms {
            let (name, value) = match term.split_once('=') {
                Some((name, value)) => (name, loose_value(value)),
                None => (term.as_str(), Ok(quoted(term))),
            };
            if added.get(name).is_some() || removed.iter().any(|other| other == name) {
                return Err(Failure::usage(format!("the variant `{name}` is named twice")));
            }
            added.set(name, value.map_err(|failure| failure.during(format_args!("--variant {name}")))?);
        }

        let segments = rule.segments;
        let first_segment = rule.first_segment;
        let removed_segments = rule.removed_segments;
        let rule = match (rule.split, rule.targeting) {
            (Some(split), _) => RuleEdit::Split { split, replaces_rule: rule.replace_rule },
            (None, Some(text)) => RuleEdit::Replace(TextObject::argument("--targeting", &text)?),
            (None, None) if rule.no_targeting => RuleEdit::Remove,
            (None, None) => RuleEdit::Keep,
        };

        let definition = definition.map(|text| TextObject::argument("--definition", &text)).transpose()?;
        if definition.as_ref().is_some_and(|whole| whole.get("flags").is_some()) {
            return Err(Failure::usage("--definition takes one flag, and this is a whole file of flagd")
                .advise("import its flags: guardian import --from flagd FILE"));
        }

        Ok(FlagEdit {
            is_on: on.then_some(true),
            definition,
            added,
            removed,
            default,
            rule,
            segments,
            first_segment,
            removed_segments,
            kill: KillEdit::Keep,
        })
    }
}

impl FlagEdit {
    /// The edit that changes the state. Switching on also ends a kill.
    pub fn switch(is_on: bool) -> Self {
        let kill = if is_on { KillEdit::End } else { KillEdit::Keep };
        Self { is_on: Some(is_on), kill, ..Self::default() }
    }

    /// The edit that serves one variant to everyone.
    pub fn kill(variant: Option<String>) -> Self {
        Self { is_on: Some(true), kill: KillEdit::Begin { variant }, ..Self::default() }
    }

    /// The command of an edit that only switches the flag.
    pub fn verb(&self) -> &'static str {
        match self.kill {
            KillEdit::Begin { .. } => "kill",
            KillEdit::End => "on",
            KillEdit::Keep => "disable",
        }
    }

    pub fn begins_kill(&self) -> bool {
        matches!(self.kill, KillEdit::Begin { .. })
    }

    pub fn ends_kill(&self) -> bool {
        matches!(self.kill, KillEdit::End)
    }

    /// Whether the edit sets or removes the rule.
    pub fn names_rule(&self) -> bool {
        self.definition.is_some() || !matches!(self.rule, RuleEdit::Keep) || self.names_segments()
    }

    fn names_segments(&self) -> bool {
        !self.segments.is_empty() || self.first_segment.is_some() || !self.removed_segments.is_empty()
    }

    /// Edits the present definition, or that of a new flag. `inherits_rule` says that the environment has no rule of its own.
    pub fn apply(&self, present: Option<&TextObject>, inherits_rule: bool) -> Result<EditedFlag> {
        let mut flag = match (&self.definition, present) {
            (Some(whole), _) => EditedFlag { definition: whole.clone(), given: whole.clone() },
            (None, Some(present)) => EditedFlag { definition: present.clone(), ..EditedFlag::default() },
            (None, None) => self.new_flag(),
        };

        // The options edit the rule that a kill keeps, so the kill is taken off first and put back last.
        let killed = KillSwitch::take(&mut flag.definition).or_else(|| present.and_then(KillSwitch::of));
        if let Some(is_on) = self.is_on {
            flag.set(STATE, &quoted(if is_on { ENABLED } else { DISABLED }));
        }

        // The variants come first, because the percentages and the segments name them.
        self.change_variants(&mut flag)?;
        match &self.rule {
            RuleEdit::Keep => {}
            RuleEdit::Remove => flag.definition.remove(TARGETING),
            RuleEdit::Replace(rule) => flag.set(TARGETING, &rule.text()),
            RuleEdit::Split { split, replaces_rule } => self.split(&mut flag, split, *replaces_rule)?,
        }
        if self.names_segments() {
            self.change_segments(&mut flag)?;
        }

        let earlier = killed.as_ref().map(|kill| kill.variant.as_str());
        match (&self.kill, &killed) {
            (KillEdit::Begin { variant }, _) => {
                let kill = KillSwitch::new(&flag.definition, variant.as_deref().or(earlier))?;
                flag.set(TARGETING, &KillSwitch { is_inherited: inherits_rule, ..kill }.rule());
            }
            (KillEdit::Keep, Some(_)) if self.names_rule() => {
                flag.set(TARGETING, &KillSwitch::new(&flag.definition, earlier)?.rule());
            }
            (KillEdit::Keep, Some(kill)) => flag.definition.set(TARGETING, kill.rule()),
            (KillEdit::Keep, None) | (KillEdit::End, _) => {}
        }
        Ok(flag)
    }

    fn new_flag(&self) -> EditedFlag {
        let mut flag = EditedFlag::default();
        let is_boolean = self.added.is_empty();
        flag.set(STATE, &quoted(DISABLED));
        flag.set(VARIANTS, if is_boolean { r#"{"on":true,"off":false}"# } else { "{}" });
        flag.set(DEFAULT, &quoted(self.added.names().first().unwrap_or(&"on")));
        flag
    }

    fn change_variants(&self, flag: &mut EditedFlag) -> Result {
        let mut variants = flag.definition.object(VARIANTS);
        for name in &self.removed {
            require_variant("--remove-variant", name, &variants)?;
            variants.remove(name);
        }
        for (name, value) in self.added.members() {
            variants.set(name, value);
        }
        if !self.added.is_empty() || !self.removed.is_empty() {
            flag.definition.set(VARIANTS, variants.text());
            flag.given.set(VARIANTS, self.added.text());
        }
        if let Some(name) = &self.default {
            require_variant("--default", name, &variants)?;
            flag.set(DEFAULT, &quoted(name));
        }
        Ok(())
    }

    fn change_segments(&self, flag: &mut EditedFlag) -> Result {
        let has_rule = !matches!(TargetingForm::of(&flag.definition), TargetingForm::Absent);
        let mut branches = SegmentBranches::take(&mut flag.definition);
        for name in &self.removed_segments {
            if !branches.remove(name) {
                return Err(Failure::usage(format!(
                    "--remove-segment: the rule does not begin with segment `{name}`"
                ))
                .advise("see the rule with `guardian get KEY`, and change it with --targeting"));
            }
        }

        let variants = flag.definition.object(VARIANTS);
        let off = variants.members().find(|(_, value)| *value == "false").map(|(name, _)| name);
        for term in &self.segments {
            let (name, variant) = segment_term(term);
            require_variant("--segment", variant, &variants)?;
            branches.set(name, variant);
            // Otherwise everyone would get what was meant for the segment.
            if let Some(off) = off
                && !has_rule
                && self.default.is_none()
                && variants.get(variant) == Some("true")
            {
                flag.set(DEFAULT, &quoted(off));
            }
        }
        branches.arrange(&self.segments.iter().map(|term| segment_term(term).0).collect::<Vec<_>>());

        if let Some(name) = &self.first_segment
            && !branches.put_first(name)
        {
            return Err(Failure::usage(format!(
                "--first-segment: `{name}` is not among the segments that begin the rule"
            ))
            .advise(format!("add it in the same command, with --segment {name}=VARIANT")));
        }
        if let Some(rule) = branches.rule(&flag.definition) {
            flag.set(TARGETING, &rule);
        }
        Ok(())
    }

    fn split(&self, flag: &mut EditedFlag, split: &VariantSplit, replaces_rule: bool) -> Result {
        let variants = flag.definition.object(VARIANTS);
        let mut split = split.completed(&variants, flag.definition.string(DEFAULT).as_deref())?;
        let branches = SegmentBranches::take(&mut flag.definition);
        match TargetingForm::of(&flag.definition) {
            TargetingForm::Split(earlier) => split.keep_users(&earlier),
            TargetingForm::Custom if !replaces_rule => {
                return Err(Failure::new(exit::CONFLICT, "the flag has a rule that --split would overwrite")
                    .advise("see the rule with `guardian get KEY`; to give it up, add --replace-rule"));
            }
            TargetingForm::Custom | TargetingForm::Absent => {}
        }
        flag.set(TARGETING, &split.rule());
        if let Some(rule) = branches.rule(&flag.definition) {
            flag.set(TARGETING, &rule);
        }
        // Without a targeting key, a user gets the default variant. That must not be `true` while others get `false`.
        let members: Vec<_> = variants.members().collect();
        if let [(yes, "true"), (no, "false")] | [(no, "false"), (yes, "true")] = members[..]
            && self.default.is_none()
        {
            flag.set(DEFAULT, &quoted(if split.is_only(yes) { yes } else { no }));
        }
        Ok(())
    }
}

/// The segment and the variant of `NAME[=VARIANT]`.
fn segment_term(term: &str) -> (&str, &str) {
    term.split_once('=').unwrap_or((term, "on"))
}

impl EditedFlag {
    fn set(&mut self, name: &str, value: &str) {
        self.definition.set(name, value);
        self.given.set(name, value);
    }
}
