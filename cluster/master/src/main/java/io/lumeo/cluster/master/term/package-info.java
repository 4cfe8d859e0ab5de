/// What a leader's components share for one term: timers, the network and the log.
///
/// Start with [LeaderTermContext].
package io.lumeo.cluster.master.term;
