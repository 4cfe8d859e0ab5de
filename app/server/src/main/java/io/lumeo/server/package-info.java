/// The entry point of `lumeo`, and the server process that combines a served pool, the REST API and
/// the agent.
///
/// Start with [Main] and [LumeoServer].
package io.lumeo.server;
