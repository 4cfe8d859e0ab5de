/// The files in which commands, plug-ins and the daemon share the state of attachments.
///
/// Start with [AttachmentRecordFile].
package io.lumeo.host.records;
