package io.lumeo.host;

import io.lumeo.block.StorageException;
import io.lumeo.host.bridge.LoopBridge;
import io.lumeo.nbd.NbdControlRequest;
import java.io.IOException;
import java.nio.file.Path;

/// The processes that an attachment needs, apart from the caller: its proxy, its bridge, its
/// server, and the daemon. Thread-safe.
interface HostServices {
  /// The proxy of the attachment in this directory, which need not be running.
  VolumeProxy proxy(Path directory);

  /// The bridge of the attachment in this directory, which need not be running.
  LoopBridge bridge(Path directory);

  /// Records an attachment at its server, if it has a holder.
  ///
  /// @param record a file that exists as long as the attachment
  /// @throws StorageException.Busy if the volume has another writer
  void acquire(Attachment attachment, Path record) throws IOException;

  /// Sends a request about an attachment with a holder to its server.
  ///
  /// @throws StorageException.Unavailable if repeating it may help
  /// @throws StorageException.NotFound if its grant or its record is gone
  NbdControlRequest.ControlReply request(
      Attachment attachment, NbdControlRequest.Operation operation) throws IOException;

  /// Offers the keys of an encrypted attachment to the layer that decrypts it, until one fits.
  ///
  /// @throws StorageException.Denied if none does
  void unlock(Path directory, Attachment attachment, AttachmentEncryption.KeyConsumer layer)
      throws IOException;

  /// Makes sure that a shutdown releases an attachment before it stops its server.
  void registerForShutdown(Attachment attachment) throws IOException;

  /// Identifies the mount and network namespaces of this process, in which its paths and addresses
  /// are valid.
  String namespace() throws IOException;

  /// Starts the [HostDaemon] unless it is starting or running, and does not wait for it. A failure
  /// is logged.
  void startDaemon();

  /// Whether the daemon in the caller's namespaces has stopped working without exiting. False if
  /// the caller is not root.
  boolean isDaemonStuck() throws IOException;
}
