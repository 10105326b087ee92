//! Scenarios for Queen MQ's Rust library. ../../rust.test.mjs starts the broker and runs them one at a time.
mod admin;
mod binary;
mod broker;
mod consume;
mod ephemeral;
mod first_programs;
mod groups;
mod jobs;
mod kv;
mod locks;
mod messages;
mod reads;
mod streams;
mod timers;
mod transactions;
