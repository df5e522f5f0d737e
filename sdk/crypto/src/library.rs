//! One instance of the library. It turns each message into one transaction, and recovers from a failed one.
use crate::backoff::Backoff;
use crate::calls::{self, Arguments};
use crate::device::Options;
use crate::error::{Error, Result};
use crate::files::Reader;
use crate::host::Host;
use crate::json::{parse_lossy, without_reserved_names};
use crate::keyring::Keyring;
use crate::messages::incoming;
use crate::store::{self, Location, Store};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;

const REOPEN: Backoff = Backoff::from_millis(100, 30_000);
/// A crash after this long without one is treated as the first.
const CALM: Duration = Duration::from_secs(60);

/// The parts stay text until they are used, so that a malformed one fails only its own call.
#[derive(Deserialize)]
struct Input<'a> {
    id: Option<u64>,
    call: Option<String>,
    #[serde(borrow)]
    args: Option<&'a RawValue>,
    #[serde(borrow)]
    reply: Option<&'a RawValue>,
    #[serde(borrow)]
    failed: Option<&'a RawValue>,
}

/// What `open` was called with.
struct Setup {
    options: Options,
    /// Without it, the keys stay in memory.
    location: Option<Location>,
    is_lazy: bool,
    is_damaged: bool,
}

/// A crash after which the key file has not been opened again.
struct Outage {
    error: Error,
    reopen_at: Instant,
}

pub struct Library {
    host: Host,
    setup: Option<Setup>,
    keyring: Option<Rc<Keyring>>,
    outage: Option<Outage>,
    /// The attachment of `open_file`.
    reader: Option<Reader>,
    /// The number of recent crashes, and the time of the last one.
    crashes: (u32, Instant),
    /// The calls whose outcome the host has not received. A call that must not fail has a result for a crash.
    calls: BTreeMap<u64, Option<Value>>,
    /// The time of the host's timer.
    timer: Option<Instant>,
    /// `matrix-sdk-crypto` spawns tasks. They run only within a step.
    runtime: Runtime,
}

impl Library {
    pub fn new() -> std::io::Result<Self> {
        Ok(Self {
            host: Host::default(),
            setup: None,
            keyring: None,
            outage: None,
            reader: None,
            crashes: (0, Instant::now()),
            calls: BTreeMap::new(),
            timer: None,
            runtime: tokio::runtime::Builder::new_current_thread().enable_time().build()?,
        })
    }

    pub fn step(&mut self, input: &[u8]) -> String {
        let input = String::from_utf8_lossy(input);
        let attempt = catch_unwind(AssertUnwindSafe(|| self.transact(&input)));
        let deadline = match attempt.unwrap_or_else(|_| Err(Error::new("internal", "the library has panicked"))) {
            Ok(deadline) => deadline,
            Err(cause) => {
                self.crash(&cause);
                None
            }
        };
        self.set_timer(deadline.into_iter().chain(self.outage.as_ref().map(|outage| outage.reopen_at)).min());
        let outputs = self.host.take_outputs();
        for outcome in outputs.iter().filter(|output| output.get("ask").is_none()) {
            outcome["id"].as_u64().and_then(|id| self.calls.remove(&id));
        }
        Value::from(outputs).to_string()
    }

    /// Returns the time at which a task wants to continue.
    fn transact(&mut self, input: &str) -> Result<Option<Instant>> {
        if self.outage.as_ref().is_some_and(|outage| outage.reopen_at <= Instant::now()) {
            self.reopen();
        }
        if let Err(error) = self.accept(input) {
            self.host.output(json!({ "error": error }));
        }
        let store = self.keyring.as_ref().map(|keyring| &keyring.context.store);
        store.map_or(Ok(()), Store::begin)?;
        let deadline = self.runtime.block_on(self.host.run());
        store.map_or(Ok(()), Store::commit)?;
        Ok(deadline)
    }

    fn accept(&mut self, json: &str) -> Result<()> {
        let cleaned;
        let mut input = serde_json::from_str(json);
        if input.is_err() {
            cleaned = without_reserved_names(json);
            input = serde_json::from_str(&cleaned);
        }
        match input.map_err(|error| Error::invalid(format!("malformed input: {error}")))? {
            Input { id, call: Some(name), args, .. } => self.start_call(id, name, args.map_or("{}", RawValue::get)),
            Input { id: Some(id), failed: Some(failed), .. } => {
                let error = parse_lossy(failed.get()).unwrap_or_else(|_| Error::new("offline", failed.get()));
                self.host.answer(id, Err(error));
            }
            Input { id: Some(id), reply, .. } => self.host.answer(id, Ok(reply.map_or("{}", RawValue::get).into())),
            _ => return Err(Error::invalid("the input needs `call` or `id`")),
        }
        Ok(())
    }

    fn start_call(&mut self, id: Option<u64>, name: String, args: &str) {
        let host = self.host.clone();
        let finish = move |outcome: Result<Value>| match (id, outcome) {
            (None, _) => (),
            (Some(id), Ok(result)) => host.output(json!({ "id": id, "result": result })),
            (Some(id), Err(error)) => host.output(json!({ "id": id, "error": error })),
        };
        let args = match Arguments::parse(args) {
            Ok(args) => args,
            Err(error) => return finish(Err(error)),
        };
        // A broken key file must not block incoming messages, or keep the user in a chat.
        let fallback = match name.as_str() {
            "decrypt" => args.entries().map(incoming::all_waiting).ok(),
            "flush" | "flush_keys" | "typing" => Some(json!({})),
            _ => None,
        };
        if let Some(id) = id {
            self.calls.insert(id, fallback.clone());
        }
        match (name.as_str(), self.keyring(), fallback) {
            ("open", ..) => finish(self.open(&args).map(|()| json!({}))),
            ("erase", ..) => finish(self.erase(&args).map(|()| json!({}))),
            ("open_file", ..) => finish(self.open_file(&args).map(|()| json!({}))),
            ("read_file", ..) => finish(self.read_file()),
            ("wake", ..) => {
                self.timer = None;
                finish(Ok(json!({})));
            }
            (_, Err(_), Some(fallback)) => finish(Ok(fallback)),
            (_, keyring, _) => {
                let host = self.host.clone();
                self.host.spawn(async move { finish(calls::run(&host, keyring, &name, &args).await) });
            }
        }
    }

    fn keyring(&self) -> Result<Rc<Keyring>> {
        self.keyring.clone().ok_or_else(|| match &self.outage {
            Some(outage) => outage.error.clone(),
            None => Error::new("closed", "the key file is not open"),
        })
    }

    fn set_timer(&mut self, deadline: Option<Instant>) {
        // A timer that is too early does no harm, so it is never postponed or cancelled.
        if let Some(time) = deadline.filter(|&time| self.timer.is_none_or(|timer| time < timer)) {
            self.timer = Some(time);
            let delay_ms = time.saturating_duration_since(Instant::now()).as_millis() as u64 + 1;
            self.host.output(json!({ "wake_ms": delay_ms }));
        }
    }

    // ---- attachments ----

    fn open_file(&mut self, args: &Arguments) -> Result<()> {
        self.reader = None; // after a failure, the previous file must not be read in place of this one
        self.reader = Some(Reader::open(args)?);
        Ok(())
    }

    /// A failure closes the file, so that a later call cannot skip a part.
    fn read_file(&mut self) -> Result<Value> {
        let mut reader = self.reader.take().ok_or_else(|| Error::new("closed", "no file is open; call open_file"))?;
        let part = reader.read()?;
        self.reader = Some(reader);
        Ok(part)
    }

    // ---- the key file ----

    fn open(&mut self, args: &Arguments) -> Result<()> {
        if self.setup.is_some() {
            return Err(Error::invalid("this instance has opened a key file already"));
        }
        let mut setup = Setup {
            options: args.options()?,
            location: args.location()?,
            is_lazy: args.flag("lazy"),
            is_damaged: false,
        };
        self.load(&mut setup).or_else(|error| if setup.is_damaged { self.load(&mut setup) } else { Err(error) })?;
        self.setup = Some(setup);
        Ok(())
    }

    fn reopen(&mut self) {
        let Some(mut setup) = self.setup.take() else { return };
        let loading = catch_unwind(AssertUnwindSafe(|| self.load(&mut setup)));
        self.setup = Some(setup);
        match loading {
            Ok(Ok(())) => self.outage = None,
            Ok(Err(cause)) => self.begin_outage(&cause),
            Err(_) => self.begin_outage(&Error::new("internal", "the library has panicked")),
        }
    }

    fn load(&mut self, setup: &mut Setup) -> Result<()> {
        if let Some(location) = setup.location.as_ref().filter(|_| setup.is_damaged) {
            location.rebuild()?;
            self.host.emit("rebuilt", json!({}));
        }
        let store = setup.location.as_ref().map_or_else(Store::in_memory, Store::open);
        let keyring = store.check().and_then(|()| {
            store.begin()?;
            let keyring = self.runtime.block_on(Keyring::open(&self.host, store.clone(), setup.options.clone()))?;
            store.commit().map(|()| keyring)
        });
        setup.is_damaged = store.is_damaged();
        let keyring = keyring.inspect_err(|_| store.close())?;
        calls::start_background_tasks(&keyring);
        if !setup.is_lazy {
            keyring.start();
        }
        self.keyring = Some(keyring);
        Ok(())
    }

    fn erase(&mut self, args: &Arguments) -> Result<()> {
        let path = args.text("path")?;
        if self.setup.is_some() {
            return Err(Error::invalid("close this instance first, and erase the key file with a new one"));
        }
        store::erase(path)
    }

    /// After a panic or a failed commit, the state in memory is ahead of the file. All of it is dropped.
    fn crash(&mut self, cause: &Error) {
        self.host.take_outputs();
        self.timer = None; // this step may have been `wake`
        if let (Some(setup), Some(keyring)) = (&mut self.setup, &self.keyring) {
            setup.is_damaged = keyring.context.store.is_damaged();
            setup.is_lazy = !keyring.is_started();
        }
        let error = Error::new("crashed", &cause.message);
        if let Some(keyring) = &self.keyring {
            keyring.context.status.crashed(&error);
            self.begin_outage(cause);
        }
        self.stop();
        for (&id, fallback) in &self.calls {
            self.host.output(match fallback {
                Some(result) => json!({ "id": id, "result": result }),
                None => json!({ "id": id, "error": error }),
            });
        }
    }

    fn begin_outage(&mut self, cause: &Error) {
        let (count, last) = &mut self.crashes;
        if std::mem::replace(last, Instant::now()).elapsed() > CALM {
            *count = 0;
        }
        let reopen_at = Instant::now() + REOPEN.next(count);
        self.outage = Some(Outage { error: Error::new("crashed", &cause.message), reopen_at });
    }

    fn stop(&mut self) {
        let _entered = self.runtime.enter(); // for the destructors of the crate
        self.host.cancel_all();
        if let Some(keyring) = self.keyring.take() {
            keyring.context.store.close();
        }
    }
}

impl Drop for Library {
    fn drop(&mut self) {
        self.stop();
    }
}
