package io.lumeo.host;

import java.io.IOException;
import java.nio.file.Path;

/// The process of one attachment that presents a volume as a local NBD export. It caches nothing,
/// resends requests when the volume's server restarts, and outlives the process that started it.
interface VolumeProxy {

  /// The attachment's directory, which is private to root.
  Path directory();

  /// The socket that [#start] listens on.
  default Path socket() {
    return directory().resolve("nbd.sock");
  }

  /// Starts it, and returns when [#socket] is usable.
  void start(Attachment attachment) throws IOException;

  boolean isRunning() throws IOException;

  /// Makes the FUSE export of a proxy from before an upgrade show a new size.
  void resize(Attachment attachment, long sizeBytes) throws IOException;

  /// Replaces the connection by one to the attachment's source, without failing a request.
  void reconnect(Attachment attachment) throws IOException;

  /// Makes its current TCP connections notice a lost server within a minute.
  void shortenKeepalive() throws IOException;

  /// Lets it flush and exit, and kills it if its server does not respond.
  void stop() throws IOException;

  /// Kills it. Unlike [#stop], this never answers a pending request with an error.
  void kill() throws IOException;
}
