/// The REST API on the port of each master, datanode and gateway, with a class for each group of
/// routes.
///
/// Start with [NodeApiServer].
package io.lumeo.cluster.api;
