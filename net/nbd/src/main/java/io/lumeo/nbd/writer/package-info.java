/// Restricts each exported volume to one writer, and records its remote attachments.
///
/// Start with [HolderRegistry].
package io.lumeo.nbd.writer;
