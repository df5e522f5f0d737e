//! Approves a new device of a user without a recovery key. The two devices compare emoji. The crate then signs the new
//! device and sends it the cross-signing keys.
use super::olm::Olm;
use crate::error::{Error, Result};
use crate::json::patch;
use matrix_sdk_crypto::types::requests::OutgoingRequest;
use matrix_sdk_crypto::{Sas, VerificationRequest, VerificationRequestState};
use ruma::events::key::verification::VerificationMethod::SasV1;
use serde_json::{Value, json};
use std::collections::BTreeMap;

struct Approval {
    request: VerificationRequest,
    /// The last state that was reported.
    reported: Value,
    is_accepted: bool,
}

/// The open approvals, by ID.
#[derive(Default)]
pub struct Approvals(BTreeMap<String, Approval>);

fn comparison_of(request: &VerificationRequest) -> Option<Box<Sas>> {
    match request.state() {
        VerificationRequestState::Transitioned { verification, .. } => verification.sas_v1(),
        _ => None,
    }
}

fn progress_of(request: &VerificationRequest) -> Option<Value> {
    if request.is_cancelled() || request.is_passive() || request.timed_out() {
        return Some(json!({ "state": "cancelled" }));
    }
    match request.state() {
        VerificationRequestState::Done => Some(json!({ "state": "done" })),
        VerificationRequestState::Requested { .. } => Some(json!({ "state": "requested" })),
        _ => {
            let emoji = comparison_of(request)?.emoji()?;
            let emoji = emoji.map(|one| json!({ "symbol": one.symbol, "description": one.description }));
            Some(json!({ "state": "compare", "emoji": emoji }))
        }
    }
}

async fn submit(olm: &mut Olm, request: Option<impl Into<OutgoingRequest>>) -> Result<()> {
    match request {
        Some(request) => Box::pin(olm.submit(&request.into())).await,
        None => Ok(()),
    }
}

impl Approvals {
    fn track(&mut self, request: VerificationRequest) -> String {
        let id = request.flow_id().as_str().to_owned();
        self.0.entry(id.clone()).or_insert(Approval { request, reported: Value::Null, is_accepted: false });
        id
    }

    pub async fn request(&mut self, olm: &mut Olm) -> Result<String> {
        let identity = olm.machine.get_identity(olm.machine.user_id(), None).await?.and_then(|one| one.own());
        let (request, message) =
            identity.ok_or_else(Error::stale_device)?.request_verification_with_methods(vec![SasV1]).await?;
        let id = self.track(request);
        submit(olm, Some(message)).await?;
        Ok(id)
    }

    pub async fn answer(&self, olm: &mut Olm, id: &str, accept: bool) -> Result<()> {
        let Approval { request, reported, .. } =
            self.0.get(id).ok_or_else(|| Error::new("not_found", format!("the approval {id} has ended")))?;
        if !accept {
            return submit(olm, request.cancel()).await;
        }
        if reported != "compare" {
            olm.connect(None, std::slice::from_ref(&olm.context.user)).await?; // the secrets will need an Olm session
            return submit(olm, request.accept_with_methods(vec![SasV1])).await;
        }
        let Some(comparison) = comparison_of(request) else { return Ok(()) };
        let (messages, signatures) = Box::pin(comparison.confirm()).await?;
        for message in messages {
            submit(olm, Some(message)).await?;
        }
        submit(olm, signatures).await
    }

    /// Performs the steps that need no decision from the user, and reports progress. Call it after each sync.
    pub async fn advance(&mut self, olm: &mut Olm) -> Result<()> {
        if let Some(secrets) = olm.context.secrets() {
            if secrets.has_recovery() {
                return Ok(()); // an approved device would lack the backup key
            }
            for request in olm.machine.get_verification_requests(olm.machine.user_id()) {
                if progress_of(&request).is_some_and(|progress| progress["state"] == "requested") {
                    self.track(request);
                }
            }
        }
        for (id, Approval { request, reported, is_accepted }) in &mut self.0 {
            if request.we_started() && request.is_ready() {
                submit(olm, request.start_sas().await?.map(|(_, message)| message)).await?;
            }
            if let Some(comparison) = comparison_of(request).filter(|one| !one.we_started() && !*is_accepted) {
                *is_accepted = true;
                submit(olm, comparison.accept()).await?;
            }
            if let Some(progress) = progress_of(request).filter(|progress| progress["state"] != *reported) {
                *reported = progress["state"].clone();
                olm.context.host.emit("approval", patch(progress, json!({ "id": id })));
            }
        }
        self.0.retain(|_, approval| approval.reported != "done" && approval.reported != "cancelled");
        Ok(())
    }
}
