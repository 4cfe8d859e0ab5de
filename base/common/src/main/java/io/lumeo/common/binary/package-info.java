/// A compact binary encoding, for the masters' log and snapshots and for large RPC replies.
package io.lumeo.common.binary;
