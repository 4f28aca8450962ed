//! What nodes, routers and relays share as services of an operating system. [`supervisor`] tells systemd that a server
//! is ready, alive or stopping, and [`shutdown`] notices that it should stop. [`crashes`] counts unexpected ends.
//! [`settings_file`] reports errors in a settings file with their lines, [`listeners`] explains why a port cannot be
//! used, and [`reachability`] why nodes cannot be reached. [`error_chain`] formats the error with which a server ends.
//! [`version`] says whether a program is optimised. The `main` functions and settings of the servers call this crate.

pub mod crashes;
pub mod error_chain;
pub mod listeners;
pub mod reachability;
pub mod settings_file;
pub mod shutdown;
pub mod supervisor;
pub mod version;
