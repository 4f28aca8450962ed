//! Stories and properties, all played on the cluster of `model`.

mod balance;
mod chains;
mod checks;
mod leaders;
mod model;
mod nightly;
mod properties;
mod required;
mod voters;
