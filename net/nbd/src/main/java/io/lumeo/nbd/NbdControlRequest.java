package io.lumeo.nbd;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderLifetime;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.SerializedHolder;
import io.lumeo.block.holder.VolumeHolder.Access;
import org.jspecify.annotations.Nullable;

/// A request of a Lumeo client that is not I/O. It is sent as the option [#OPTION], because a
/// remote machine has no other channel to the server.
///
/// @param export the UUID of a volume; its name also works for the operations that open it
/// @param holder the attachment; may be null for [Operation#IDENTIFY]
public record NbdControlRequest(
    Operation operation, String export, @Nullable RequestedHolder holder) {
  /// The number of the option and of its reply: `LUM` and 1. Other servers answer that it is
  /// unsupported.
  public static final int OPTION = 0x4c55_4d01;

  /// The action of a request.
  public enum Operation {
    /// Only replies. A volume that is not granted counts as unknown, so that a client can tell a
    /// revocation from a temporary refusal.
    IDENTIFY,

    /// Records the holder.
    ATTACH,
    /// Also detaches any writer by force, except a node or one on a server's own host.
    TAKE_OVER,
    /// Removes the holder, if it is recorded.
    RELEASE,
    /// Closes the connections of the holder, so that it makes new ones. The kernel cannot close one
    /// and keep its device.
    DISCONNECT,
    /// Fails as for an unknown volume unless the holder is recorded.
    CHECK,
    /// As [#CHECK], and confirms a request to freeze, if there is one.
    FROZEN,
    /// As [#CHECK], and confirms that the freeze has lasted until the request to thaw.
    THAWED,
    /// As [#CHECK], and ends any request without a confirmation.
    DECLINE
  }

  /// An attachment as its client describes it. The server adds the rest of its
  /// [io.lumeo.block.holder.VolumeHolder].
  ///
  /// @param lifetime null unless the client runs on the server's host
  public record RequestedHolder(
      String id, boolean writable, String host, String machine, @Nullable HolderLifetime lifetime) {
    public Access access() {
      return writable ? Access.WRITER : Access.READER;
    }

    private String encode() {
      return new SerializedHolder(
              id,
              SerializedHolder.Kind.ATTACHMENT,
              access(),
              "",
              host,
              machine,
              "",
              "",
              lifetime,
              null,
              HolderRequest.NONE)
          .encode();
    }

    private static RequestedHolder decode(String text) {
      var it = SerializedHolder.decode(text);
      return new RequestedHolder(
          it.id(), it.resolve().mayWrite(), it.host(), it.machine(), it.lifetime());
    }
  }

  /// The volume of a successful request.
  ///
  /// @param sizeBytes 0 unless the operation identifies or attaches the volume
  /// @param wantsFreeze whether the holder should freeze its file system or, after
  ///   [Operation#FROZEN], keep it frozen. For [Operation#IDENTIFY] it may be a few seconds old
  public record ControlReply(String uuid, long sizeBytes, boolean wantsFreeze) {}

  /// Encodes the request as three lines: the operation, the [holder][SerializedHolder#encode] and
  /// the export.
  public String encode() {
    return operation + "\n" + (holder == null ? "" : holder.encode()) + "\n" + export;
  }

  /// Parses the result of [#encode].
  ///
  /// @throws StorageException.Unsupported if it is malformed
  public static NbdControlRequest decode(String text) throws StorageException {
    var lines = text.split("\n", 3);
    try {
      return new NbdControlRequest(
          Operation.valueOf(lines[0]),
          lines[2],
          lines[1].isEmpty() ? null : RequestedHolder.decode(lines[1]));
    } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
      throw new StorageException.Unsupported("the request is malformed, or needs a newer server");
    }
  }
}
