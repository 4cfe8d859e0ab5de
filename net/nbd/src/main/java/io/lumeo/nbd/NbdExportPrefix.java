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
  /// read as zeroes. It precedes the other prefixes.
  public static final String TRIM_ZEROES = "trim-zeroes/";

  /// Gives an export without data, whose description is the [NbdContentId] of the named one.
  public static final String IDENTIFY = "identify/";

  /// As `generation/N/NAME`, fails all I/O unless the content still has this
  /// [generation][NbdContentId#generation]. The cache of a client that reconnects after a rollback
  /// would corrupt the new content. `NAME` may have another prefix.
  public static final String GENERATION = "generation/";

  private NbdExportPrefix() {}
}
