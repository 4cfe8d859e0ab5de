/// File request handling and garbage collection.
///
/// Start with [FileRequestHandler].
package io.lumeo.cluster.master.files;
