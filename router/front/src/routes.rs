//! Collects the routes of all features. Each feature has a function `routes` that adds its own to [`Routes`], each with
//! its row of the access matrix, and the state that only this feature uses. The program chains these functions.
//!
//! The OpenAPI document is generated from the same handler functions that serve the routes.

use std::sync::Arc;

use axum::Router;
use axum::handler::Handler;
use axum::routing::get;
use http::{Extensions, Method};
use utoipa::openapi::path::{Operation, Parameter, ParameterBuilder, ParameterIn, PathItem};
use utoipa::openapi::{Content, OpenApi, Ref, Required, Response, ResponseBuilder};
use utoipa::{PartialSchema as _, ToSchema as _};
use utoipa_axum::router::{OpenApiRouter, UtoipaMethodRouter};

use crate::access::{PAGE, Rule, Rules};
use crate::problem::ProblemBody;
use crate::state::RouterState;

/// A router under construction, in which each route has a rule.
pub struct Routes {
    router: OpenApiRouter<Arc<RouterState>>,
    rules: Rules,
    features: Extensions,
}

impl Routes {
    /// A builder without routes. `document` has the parts of the OpenAPI document that no route adds.
    pub fn documented_in(document: OpenApi) -> Self {
        Self {
            router: OpenApiRouter::with_openapi(document),
            rules: Rules::default(),
            features: Extensions::new(),
        }
    }

    /// Adds a handler as the macro `routes!` describes it. Completes its documentation with what all routes share: the
    /// response for errors, and the parameter `venue` if the path has it.
    #[must_use]
    pub fn route(self, rule: Rule, mut routes: UtoipaMethodRouter<Arc<RouterState>>) -> Self {
        for (path, item) in &mut routes.1.paths {
            for (_, operation) in operations(item) {
                operation
                    .responses
                    .responses
                    .insert("default".to_owned(), error_response().into());
                if path.contains("{venue}") {
                    operation
                        .parameters
                        .get_or_insert_default()
                        .insert(0, venue_parameter().into());
                }
            }
        }
        ProblemBody::schemas(&mut routes.0);
        routes.0.push((ProblemBody::name().into_owned(), ProblemBody::schema()));
        self.route_as_declared(rule, routes)
    }

    /// Like [`Routes::route`], for a handler that documents all its responses and parameters itself.
    #[must_use]
    pub fn route_as_declared(mut self, rule: Rule, mut routes: UtoipaMethodRouter<Arc<RouterState>>) -> Self {
        for (path, item) in &mut routes.1.paths {
            for (method, _) in operations(item) {
                self.rules.add(method, path, rule);
            }
        }
        self.router = self.router.routes(routes);
        self
    }

    /// Adds the state of a feature. Its handlers find it by its type, with [`Call::feature`](crate::call::Call::feature).
    #[must_use]
    pub fn with_state<T: Send + Sync + 'static>(mut self, state: T) -> Self {
        self.features.insert(Arc::new(state));
        self
    }

    /// Ends the documented part: returns the OpenAPI document, and a builder for further pages.
    pub fn finish(self) -> (Pages, OpenApi) {
        let (router, document) = self.router.split_for_parts();
        let (rules, features) = (self.rules, self.features);
        (
            Pages {
                router,
                rules,
                features,
            },
            document,
        )
    }
}

/// A router under construction with [`Pages::page`]s, which are not in the OpenAPI document.
pub struct Pages {
    router: Router<Arc<RouterState>>,
    rules: Rules,
    features: Extensions,
}

impl Pages {
    /// Adds a page, which has only GET.
    pub fn page<H, T>(mut self, rule: Rule, path: &str, handler: H) -> Self
    where
        H: Handler<T, Arc<RouterState>>,
        T: 'static,
    {
        self.rules.add(Method::GET, path, rule);
        self.router = self.router.route(path, get(handler));
        self
    }

    /// Adds the rules of the web pages. `crate::web` serves them without this router.
    pub(crate) fn with_web_pages(mut self) -> Self {
        for template in &rotunda_web::ROUTES {
            self.rules.add(template.method.clone(), template.path, PAGE);
        }
        self
    }

    /// The rules of the routes so far.
    pub fn rules(&self) -> &Rules {
        &self.rules
    }

    /// The finished router, the rules of its routes, and the state of the features.
    pub(crate) fn finish(self) -> (Router<Arc<RouterState>>, Arc<Rules>, Extensions) {
        (self.router, Arc::new(self.rules), self.features)
    }
}

fn operations(item: &mut PathItem) -> impl Iterator<Item = (Method, &mut Operation)> {
    let all = [
        (&mut item.get, Method::GET),
        (&mut item.put, Method::PUT),
        (&mut item.post, Method::POST),
        (&mut item.delete, Method::DELETE),
        (&mut item.patch, Method::PATCH),
        (&mut item.head, Method::HEAD),
        (&mut item.options, Method::OPTIONS),
        (&mut item.trace, Method::TRACE),
    ];
    all.into_iter()
        .filter_map(|(operation, method)| Some((method, operation.as_mut()?)))
}

fn error_response() -> Response {
    let content = Content::new(Some(Ref::from_schema_name(ProblemBody::name())));
    ResponseBuilder::new()
        .content("application/problem+json", content)
        .build()
}

fn venue_parameter() -> Parameter {
    ParameterBuilder::new()
        .name("venue")
        .parameter_in(ParameterIn::Path)
        .required(Required::True)
        .description(Some("Venue id"))
        .schema(Some(String::schema()))
        .build()
}
