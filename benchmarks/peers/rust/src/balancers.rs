// SPDX-License-Identifier: BSL-1.0
//! tower's load balancer over backends that are always ready and answer at once: a pick and the end
//! of its request, without a runtime.

use crate::contender::{Contender, Lookup};
use std::convert::Infallible;
use std::future::{ready, Future};
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;
use tower::balance::p2c::Balance;
use tower::discover::ServiceList;
use tower::load::{CompleteOnResponse, PeakEwmaDiscover, PendingRequestsDiscover};
use tower::{service_fn, Service};

/// Each answers with its number.
fn backends(
    count: usize,
) -> ServiceList<Vec<impl Service<(), Response = u64, Error = Infallible>>> {
    let backend = |number| service_fn(move |()| ready(Ok(number)));
    ServiceList::new((0..count as u64).map(backend).collect())
}

struct Requests<S>(S);

impl<S: Service<(), Response = u64>> Requests<S> {
    fn next(&mut self) -> u64 {
        let mut context = Context::from_waker(Waker::noop());
        while self.0.poll_ready(&mut context).is_pending() {}
        match pin!(self.0.call(())).poll(&mut context) {
            Poll::Ready(Ok(number)) => number,
            _ => panic!("backends answer at once"),
        }
    }
}

impl<S: Service<(), Response = u64>> Lookup for Requests<S> {
    fn run(&mut self, times: usize) -> u64 {
        (0..times).map(|_| self.next()).sum()
    }

    fn answers(&mut self) -> Vec<u64> {
        (0..1 << 16).map(|_| self.next()).collect()
    }
}

pub fn contenders() -> Vec<Contender> {
    let tower = |name, make| Contender {
        name,
        argument: "nodes",
        counts: "100,10000",
        agreement: "-",
        package: "tower",
        licence: "MIT",
        make,
    };
    vec![
        tower("request/two_choices/tower", |_, count| {
            let all = PendingRequestsDiscover::new(backends(count), CompleteOnResponse::default());
            Box::new(Requests(Balance::new(all)))
        }),
        tower("request/peak_ewma/tower", |_, count| {
            let (unknown, decay) = (Duration::from_nanos(100), Duration::from_secs(10));
            let end = CompleteOnResponse::default();
            let all = PeakEwmaDiscover::new(backends(count), unknown, decay, end);
            Box::new(Requests(Balance::new(all)))
        }),
    ]
}
