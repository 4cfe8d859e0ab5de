package io.lumeo.nbd.writer;

import io.lumeo.nbd.NbdAttachmentId;

/// Decides which connections count as one writer. NBD itself does not identify clients.
sealed interface NbdWriterIdentity {
  /// All plain connections of one peer, because a multi-conn client looks like several programs.
  record Plain(String peer) implements NbdWriterIdentity {}

  /// One connection of a reconnecting client, usually a virtual machine.
  record Guest(long connection) implements NbdWriterIdentity {}

  /// The connections of an attachment on this host.
  record Local(String id) implements NbdWriterIdentity {}

  /// The connections of a recorded attachment.
  record Remote(NbdAttachmentId attachment) implements NbdWriterIdentity {}

  /// A connection that neither excludes other writers nor is excluded.
  record Shared() implements NbdWriterIdentity {}
}
