//! Chooses, compiles and renders templates. Staff write them, so the work of each is limited: `subset` before it is
//! compiled, and fuel while it runs.

mod subset;

use std::collections::HashMap;
use std::fmt::{self, Write as _};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use lettre::message::Mailbox;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{AutoEscape, Environment, ErrorKind, UndefinedBehavior, Value, filters, tests};
use rotunda_booking::relay::MailTemplate;
use rotunda_languages::{LANGUAGES, Language};

use crate::variables::Variables;
use crate::{ComposeError, Kind};

/// Work of one part: one for each instruction, and one for each 64 bytes that it produces. So a part also allocates at
/// most 2 MB.
const FUEL: u64 = 30_000;

/// Maximum depth of blocks, loops and calls of `super`.
const RECURSION: usize = 40;

/// Maximum size of a rendered part, in bytes. Gmail cuts off HTML after 102 KB.
const MAX_OUTPUT: usize = 80 << 10;

/// Total size of the sources whose compiled templates are kept. The cache is emptied when it is full.
const CACHE_BYTES: usize = 4 << 20;

/// What an entry of the cache counts in addition to its source.
const ENTRY_BYTES: usize = 4 << 10;

/// Stands for all kinds or all languages in the name of a template.
pub(crate) const ALL: &str = "all";

/// A mistake in a template. It contains nothing of a real order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TemplateError {
    /// Name of the template, such as `confirmation/de`.
    pub template: String,
    /// `name`, `subject`, `text`, `html` or `reply_to`.
    pub part: &'static str,
    /// The line in that part, from 1.
    pub line: Option<usize>,
    /// What is wrong.
    pub problem: String,
}

impl fmt::Display for TemplateError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, {}", self.template, self.part)?;
        self.line.map_or(Ok(()), |line| write!(f, ", line {line}"))?;
        write!(f, ": {}", self.problem)
    }
}

impl std::error::Error for TemplateError {}

/// A mistake in one part of a template.
#[derive(Clone)]
struct Mistake {
    line: Option<usize>,
    problem: String,
}

impl Mistake {
    fn new(problem: impl Into<String>) -> Self {
        Self {
            line: None,
            problem: problem.into(),
        }
    }

    fn at(self, template: &str, part: &'static str) -> TemplateError {
        TemplateError {
            template: template.to_owned(),
            part,
            line: self.line,
            problem: self.problem,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Subject,
    Text,
    Html,
}

impl Part {
    const ALL: [Self; 3] = [Self::Subject, Self::Text, Self::Html];

    fn name(self) -> &'static str {
        match self {
            Self::Subject => "subject",
            Self::Text => "text",
            Self::Html => "html",
        }
    }

    fn source(self, template: &MailTemplate) -> Option<&str> {
        match self {
            Self::Subject => template.subject.as_deref(),
            Self::Text => template.text.as_deref(),
            Self::Html => template.html.as_deref(),
        }
    }

    /// Name and source of the built-in template.
    fn built_in(self) -> (&'static str, &'static str) {
        match self {
            Self::Subject => ("default.subject", "{{ subject }}"),
            Self::Text => ("default.txt", include_str!("../templates/default.txt")),
            Self::Html => ("default.html", include_str!("../templates/default.html")),
        }
    }

    /// The name under which a venue's template is compiled. minijinja escapes by the extension.
    fn own_name(self) -> &'static str {
        if self == Self::Html { "own.html" } else { "own.txt" }
    }
}

/// The sources of the built-in templates, as a template with the name `all/all`. They serve all kinds and languages.
#[must_use]
pub fn built_in() -> MailTemplate {
    let [subject, text, html] = Part::ALL.map(|part| Some(part.built_in().1.to_owned()));
    MailTemplate {
        name: format!("{ALL}/{ALL}"),
        subject,
        text,
        html,
        reply_to: None,
    }
}

/// The name of the template for a kind and a language as people type them: `confirmation/de`, `all/all`.
///
/// # Errors
/// If there is no such kind or language. The error lists those that exist.
pub fn template_name(kind: &str, language: &str) -> Result<String, TemplateError> {
    let (kind, language) = (kind.trim().to_ascii_lowercase(), language.trim().to_ascii_lowercase());
    let name = format!("{kind}/{language}");
    let problem = if kind != ALL && Kind::named(&kind).is_none() {
        format!(
            "there is no such kind of mail; write {} or {ALL}",
            Kind::ALL.map(Kind::name).join(", ")
        )
    } else if language != ALL && Language::of(&language).is_none_or(|known| known.tag != language) {
        let tags = LANGUAGES.each_ref().map(|known| known.tag);
        format!(
            "mail is not written in this language; write {} or {ALL}",
            tags.join(", ")
        )
    } else {
        return Ok(name);
    };
    Err(Mistake::new(problem).at(&name, "name"))
}

/// The built-in templates, with the few filters and tests whose work is proportional to their input.
static BUILT_IN: LazyLock<Result<Environment<'static>, minijinja::Error>> = LazyLock::new(|| {
    let mut environment = Environment::empty();
    environment.set_syntax(SyntaxConfig::builder().trim_blocks(true).lstrip_blocks(true).build()?);
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_auto_escape_callback(minijinja::default_auto_escape_callback);
    environment.set_formatter(|out, state, value| match value.as_str() {
        Some(text) if *state.auto_escape() == AutoEscape::Html && !value.is_safe() => {
            Ok(write!(out, "{}", Escaped(text))?)
        }
        _ => minijinja::escape_formatter(out, state, value),
    });
    environment.add_filter("capitalize", filters::capitalize);
    environment.add_filter("default", filters::default);
    environment.add_filter("first", filters::first);
    environment.add_filter("last", filters::last);
    environment.add_filter("length", filters::length);
    environment.add_filter("lower", filters::lower);
    environment.add_filter("upper", filters::upper);
    environment.add_test("defined", tests::is_defined);
    environment.add_test("even", tests::is_even);
    environment.add_test("odd", tests::is_odd);
    for (name, source) in Part::ALL.map(Part::built_in) {
        environment.add_template(name, source)?;
    }
    Ok(environment)
});

/// Text in HTML. minijinja would also escape `/`, and so hide links from programs that search the HTML for them.
struct Escaped<'a>(&'a str);

impl fmt::Display for Escaped<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.chars().try_for_each(|c| match c {
            '&' => f.write_str("&amp;"),
            '<' => f.write_str("&lt;"),
            '>' => f.write_str("&gt;"),
            '"' => f.write_str("&quot;"),
            '\'' => f.write_str("&#39;"),
            _ => f.write_char(c),
        })
    }
}

fn built_in_environment() -> Result<&'static Environment<'static>, String> {
    BUILT_IN.as_ref().map_err(ToString::to_string)
}

/// The built-in templates with one of a venue.
type Compiled = Result<Arc<Environment<'static>>, Mistake>;

fn compile(part: Part, source: &str) -> Compiled {
    subset::check(source)?;
    let mut environment = built_in_environment().map_err(Mistake::new)?.clone();
    environment.set_fuel(Some(FUEL));
    environment.set_recursion_limit(RECURSION);
    // For the names of undefined variables.
    environment.set_debug(true);
    let added = environment.add_template_owned(part.own_name(), source.to_owned());
    added.map_err(|error| explain(&error, part, true))?;
    Ok(Arc::new(environment))
}

/// The innermost cause, and its line in the venue's template. Details can quote values.
fn explain(error: &minijinja::Error, part: Part, with_details: bool) -> Mistake {
    let causes = std::iter::successors(Some(error), |error| std::error::Error::source(*error)?.downcast_ref());
    let (mut cause, mut line) = (error, None);
    for error in causes {
        cause = error;
        line = error.line().filter(|_| error.name() == Some(part.own_name())).or(line);
    }
    let mut problem = match cause.kind() {
        ErrorKind::OutOfFuel => "the template does too much work; remove loops or shorten it".to_owned(),
        kind => kind.to_string(),
    };
    if let Some(detail) = cause.detail().filter(|_| with_details) {
        problem.push_str(": ");
        problem.extend(detail.chars().take(200));
    }
    problem.push_str(match cause.kind() {
        ErrorKind::UndefinedError => "; docs/mail.md lists the variables",
        ErrorKind::UnknownFilter => "; use capitalize, default, first, last, length, lower or upper",
        ErrorKind::TemplateNotFound => "; extend \"default.html\" or \"default.txt\"",
        _ => "",
    });
    Mistake { line, problem }
}

/// The parts of a mail.
pub(crate) struct Rendered {
    pub(crate) subject: String,
    pub(crate) text: String,
    pub(crate) html: String,
    pub(crate) reply_to: Option<Mailbox>,
    /// The venue's templates that failed, and were replaced by the built-in ones.
    pub(crate) errors: Vec<TemplateError>,
}

/// Renders mails, and keeps the compiled templates of venues.
#[derive(Default)]
pub(crate) struct Renderer {
    /// Whether the orders are samples, whose values may appear in errors.
    is_for_samples: bool,
    cache: Mutex<Cache>,
}

#[derive(Default)]
struct Cache {
    /// For each part, by source.
    parts: [HashMap<String, Compiled>; 3],
    bytes: usize,
}

impl Renderer {
    pub(crate) fn for_samples() -> Self {
        Self {
            is_for_samples: true,
            ..Self::default()
        }
    }

    pub(crate) fn render(&self, templates: &[MailTemplate], variables: &Variables) -> Result<Rendered, ComposeError> {
        let (kind, language) = (variables.kind, variables.language);
        let named = |name| {
            templates
                .iter()
                .find(|template| template.name.split_once('/') == Some(name))
        };
        // The most specific one first.
        let fitting = [(kind, language), (kind, ALL), (ALL, language), (ALL, ALL)].map(named);
        let fitting = || fitting.iter().flatten();
        let (context, mut errors) = (Value::from(Serde(variables)), Vec::new());
        let [subject, text, html] = Part::ALL.map(|part| {
            if let Some((name, source)) = fitting().find_map(|template| Some((&template.name, part.source(template)?)))
            {
                match self
                    .render_own(part, source, &context)
                    .and_then(|output| check(part, output, variables))
                {
                    Ok(output) => return Ok(output),
                    Err(mistake) => errors.push(mistake.at(name, part.name())),
                }
            }
            let template = built_in_environment()?.get_template(part.built_in().0);
            let output = template.and_then(|template| template.render(context.clone()));
            output.map_err(|error| explain(&error, part, false).problem)
        });
        let reply_to = fitting().find_map(|template| Some((&template.name, template.reply_to.as_deref()?)));
        let reply_to = reply_to.and_then(|(name, text)| {
            let mailbox = crate::message::mailbox(text);
            let problem = "write one address, such as visit@museum.example or Visitor Desk <visit@museum.example>";
            errors.extend(mailbox.is_none().then(|| Mistake::new(problem).at(name, "reply_to")));
            mailbox
        });
        Ok(Rendered {
            subject: crate::message::header_text(&subject.map_err(ComposeError::Internal)?),
            text: text.map_err(ComposeError::Internal)?,
            html: html.map_err(ComposeError::Internal)?,
            reply_to,
            errors,
        })
    }

    fn render_own(&self, part: Part, source: &str, context: &Value) -> Result<String, Mistake> {
        let environment = self.compiled(part, source)?;
        let template = environment.get_template(part.own_name());
        let output = template.and_then(|template| template.render(context.clone()));
        output.map_err(|error| explain(&error, part, self.is_for_samples))
    }

    fn compiled(&self, part: Part, source: &str) -> Compiled {
        let lock = || self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(compiled) = lock().parts[part as usize].get(source) {
            return compiled.clone();
        }
        let compiled = compile(part, source);
        let mut cache = lock();
        if cache.bytes > CACHE_BYTES {
            *cache = Cache::default();
        }
        cache.bytes += source.len() + ENTRY_BYTES;
        cache.parts[part as usize].insert(source.to_owned(), compiled.clone());
        compiled
    }
}

/// Refuses output that is too long, is empty, or leaves the buyer without a way to the tickets.
fn check(part: Part, output: String, variables: &Variables) -> Result<String, Mistake> {
    let has_codes = || {
        let shows = |image: &String| !image.is_empty() && output.contains(image);
        part == Part::Html && variables.tickets().all(|ticket| shows(&ticket.image))
    };
    let needs_tickets = part != Part::Subject && !variables.visits.is_empty();
    if output.len() > MAX_OUTPUT {
        Err(Mistake::new(format!(
            "the result is longer than {} KiB; shorten the template",
            MAX_OUTPUT >> 10
        )))
    } else if output.trim().is_empty() {
        Err(Mistake::new(format!(
            "the result is empty for a {}; write a text, or leave the part out",
            variables.kind
        )))
    } else if needs_tickets && !output.contains(&variables.order_url) && !has_codes() {
        Err(Mistake::new(format!(
            "the buyer would get no tickets; begin with {{% extends \"{}\" %}}, or add {{{{ order_url }}}}",
            part.built_in().0
        )))
    } else {
        Ok(output)
    }
}
