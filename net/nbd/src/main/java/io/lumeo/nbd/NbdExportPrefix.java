package io.lumeo.nbd;

/// The prefixes of an export name that every Lumeo server understands. A client cannot say these
/// things in the protocol, and QEMU and the kernel can set nothing but the name.
public final class NbdExportPrefix {
  /// For a client that reconnects after losing its connection, and then assumes that all its
  /// completed writes are still there. See [NbdExport#forReconnectingClient].
  public static final String RECONNECT = "reconnect/";

  /// Also disconnects the [#RECONNECT] clients that opened the export when it was smaller. NBD
  /// tells the size only in the handshake.
  public static final String REFRESH = "refresh/";

  /// Makes a trim a write-zeroes that may free blocks, for a client that expects a trimmed range to
  /// read as zeroes. It precedes [#GENERATION] and [#RECONNECT].
  public static final String TRIM_ZEROES = "trim-zeroes/";

  /// Gives an export without data, whose description is the [NbdContentId] of the named one. One
  /// that is not granted counts as unknown, so that a client can tell a revocation from a temporary
  /// refusal.
  public static final String IDENTIFY = "identify/";

  /// As `generation/N/NAME`, fails all I/O unless the content still has this
  /// [generation][NbdContentId#generation]. The cache of a client that reconnects after a rollback
  /// would corrupt the new content. `NAME` may have another prefix.
  public static final String GENERATION = "generation/";

  /// Writes even if the volume has another writer. A name has at most one of this and the following
  /// prefixes, before all others.
  public static final String SHARED = "shared/";

  /// As `exclusive/ID/NAME`, makes the connections with this ID the only writer from the handshake
  /// on.
  public static final String EXCLUSIVE = "exclusive/";

  /// As `attach/ID/NAME`, records an [NbdAttachmentId] durably. It gives an export without data,
  /// whose description is empty if the storage is read-only and has recorded nothing.
  public static final String ATTACH = "attach/";

  /// Like [#ATTACH], but displaces the current writer unless that is [#EXCLUSIVE].
  public static final String TAKE_OVER = "take-over/";

  /// As `attached/ID/NAME`, opens the volume for a recorded attachment. All I/O fails once the
  /// record is gone.
  public static final String ATTACHED = "attached/";

  /// As `detach/ID/NAME`, removes the record of [#ATTACH].
  public static final String DETACH = "detach/";

  private NbdExportPrefix() {}
}
