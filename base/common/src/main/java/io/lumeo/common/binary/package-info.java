/// A compact binary encoding, for the masters' log and snapshots and for large RPC replies.
///
/// Start with [BinaryEncoder].
package io.lumeo.common.binary;
