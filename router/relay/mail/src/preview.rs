//! Renders a venue's templates with sample orders: to validate them, and to show them to staff.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::relay::{MAX_TEMPLATE, MailTemplate};
use rotunda_booking::time::Timestamp;
use rotunda_languages::LANGUAGES;

use crate::composer::{images, writer};
use crate::news::News;
use crate::sample::{self, Sample};
use crate::templates::{ALL, Rendered, Renderer};
use crate::variables::Variables;
use crate::{ComposeError, Kind, TemplateError, template_name};

/// A mail about a sample order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Preview {
    /// The subject.
    pub subject: String,
    /// The plain text.
    pub text: String,
    /// The HTML, with its images as `data:` URLs.
    pub html: String,
    /// The address that replies go to.
    pub reply_to: Option<String>,
}

/// Checks the name and all parts of a template, by rendering samples. Computes for up to some tenths of a second, so
/// async callers use `spawn_blocking`.
///
/// # Errors
/// The first mistake of each part.
pub fn validate(template: &MailTemplate) -> Result<(), Vec<TemplateError>> {
    let (kind, language) = template.name.split_once('/').unwrap_or((&template.name, ""));
    let name = template_name(kind, language).map_err(|error| vec![error])?;
    let refuse = |part, problem| {
        Err(vec![TemplateError {
            template: name.clone(),
            part,
            line: None,
            problem,
        }])
    };
    if name != template.name {
        return refuse("name", format!("write {name}"));
    }
    if template.size() > MAX_TEMPLATE {
        let parts = [
            ("subject", &template.subject),
            ("text", &template.text),
            ("html", &template.html),
            ("reply_to", &template.reply_to),
        ];
        let longest = parts.iter().max_by_key(|(_, source)| source.as_ref().map(String::len));
        let problem = format!(
            "all parts together are longer than {} KiB; shorten this one",
            MAX_TEMPLATE >> 10
        );
        return refuse(longest.map_or("html", |(part, _)| part), problem);
    }
    let (renderer, venue) = (Renderer::for_samples(), sample::venue());
    let mut template = template.clone();
    let mut errors = Vec::new();
    let kinds = Kind::ALL
        .into_iter()
        .filter(|known| kind == ALL || kind == known.name());
    for sample in kinds.flat_map(|kind| Sample::variants(&venue, kind)) {
        for known in LANGUAGES
            .iter()
            .filter(|known| language == ALL || language == known.tag)
        {
            let (_, rendered) = render(&renderer, &sample, std::slice::from_ref(&template), known.tag).map_err(bug)?;
            for error in rendered.errors {
                // One mistake is enough, and a part that has used up its fuel should not run again.
                match error.part {
                    "subject" => template.subject = None,
                    "text" => template.text = None,
                    "html" => template.html = None,
                    _ => template.reply_to = None,
                }
                errors.push(error);
            }
        }
    }
    if errors.is_empty() { Ok(()) } else { Err(errors) }
}

/// The mail of a kind about a sample order at `venue`, in the language that a buyer with this tag would get.
///
/// # Errors
/// The mistakes of the templates that this mail uses.
pub fn preview(
    venue: &VenueDefinition,
    templates: &[MailTemplate],
    kind: Kind,
    language: &str,
    now: Timestamp,
) -> Result<Preview, Vec<TemplateError>> {
    let sample = Sample::of_kind(venue, kind, now);
    let (variables, rendered) = render(&Renderer::for_samples(), &sample, templates, language).map_err(bug)?;
    if !rendered.errors.is_empty() {
        return Err(rendered.errors);
    }
    let mut html = rendered.html;
    for image in images(&variables, &html).map_err(bug)? {
        // A template can repeat an image's short URL thousands of times, so only the first ones are replaced.
        html = html.replacen(
            image.url,
            &format!("data:image/png;base64,{}", STANDARD.encode(image.png)),
            4,
        );
    }
    Ok(Preview {
        subject: rendered.subject,
        text: rendered.text,
        html,
        reply_to: rendered.reply_to.map(|mailbox| mailbox.to_string()),
    })
}

fn render(
    renderer: &Renderer,
    sample: &Sample,
    templates: &[MailTemplate],
    language: &str,
) -> Result<(Variables, Rendered), ComposeError> {
    let legs = sample.legs();
    let input = sample.input(&legs, language, templates);
    let news = News::of(&input)?.ok_or_else(|| ComposeError::internal("the sample has no mail"))?;
    let variables = Variables::new(
        &input,
        &news,
        &writer(&input, &news),
        "https://tickets.example",
        "sample@example",
    );
    let rendered = renderer.render(templates, &variables)?;
    Ok((variables, rendered))
}

fn bug(error: ComposeError) -> Vec<TemplateError> {
    vec![TemplateError {
        template: "built-in".to_owned(),
        part: "name",
        line: None,
        problem: error.to_string(),
    }]
}
