package io.lumeo.nbd.writer;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.nbd.NbdAttachmentId;
import io.lumeo.nbd.NbdContentId;
import io.lumeo.nbd.NbdExport;
import io.lumeo.nbd.NbdExportPrefix;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// One connection's claim on its volume. It implements [NbdExportPrefix#SHARED] and the prefixes
/// for attachments. Not thread-safe.
public final class NbdWriterSession implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(NbdWriterSession.class.getName());
  private static final long RELEASE_POLL_MILLIS = 250;
  private static final Pattern WITH_ID =
      Pattern.compile(
          "(%s)([^/]+)/(.*)"
              .formatted(
                  String.join(
                      "|",
                      NbdExportPrefix.EXCLUSIVE,
                      NbdExportPrefix.ATTACH,
                      NbdExportPrefix.TAKE_OVER,
                      NbdExportPrefix.ATTACHED,
                      NbdExportPrefix.DETACH)));

  /// Opens an export by the rest of its name.
  public interface Opener {
    /// Opens it.
    ///
    /// @throws IOException if it cannot be opened

    NbdExport open(String name) throws IOException;
  }

  /// An export name, split at the prefixes of this class. The first two parts may be empty.
  private record Request(String prefix, String id, String rest) {
    static Request parse(String name) {
      var parts = WITH_ID.matcher(name);
      if (parts.matches()) {
        return new Request(parts.group(1), parts.group(2), parts.group(3));
      }
      var prefix = name.startsWith(NbdExportPrefix.SHARED) ? NbdExportPrefix.SHARED : "";
      return new Request(prefix, "", name.substring(prefix.length()));
    }

    boolean reconnects() {
      return rest.contains(NbdExportPrefix.RECONNECT);
    }
  }

  private record Claim(String uuid, FencedWriterDevice device, CountDownLatch ended) {}

  private final NbdWriterRegistry registry;
  private final List<SocketAddress> server;
  private final long number;
  private Runnable disconnect = () -> {};
  private @Nullable String host;
  private @Nullable String grantee;
  private volatile @Nullable Claim claim;

  /// @param server the addresses that the server listens on
  public NbdWriterSession(NbdWriterRegistry registry, List<SocketAddress> server) {
    this.registry = registry;
    this.server = server;
    this.number = registry.nextConnectionNumber();
  }

  /// Must precede the handshake.
  public void onConnected(SocketAddress from, Runnable closeSocket) {
    host = from instanceof InetSocketAddress internet ? internet.getHostString() : null;
    disconnect = closeSocket;
  }

  /// Names a restricted client, as in `client web` or `user qemu`, while it opens an export.
  public void onGranted(String name) {
    grantee = name;
  }

  /// Opens an export. Like the negotiation, it keeps the previous one if that fails.
  ///
  /// @throws IOException if it cannot be opened, or an attachment finds another writer
  public NbdExport open(String name, Opener opener) throws IOException {
    var request = Request.parse(name);
    var export = opener.open(request.rest());
    Claim next = null;
    Optional<String> reply;
    try {
      next = claim(export, request);
      reply = next == null ? Optional.empty() : execute(request, next, export.readOnly());
    } catch (IOException | RuntimeException e) {
      end(next);
      try (export) {
        throw e;
      }
    }
    if (reply.isPresent()) {
      end(next);
      var empty = InaccessibleExport.replacing(export);
      close();
      return new InaccessibleExport(empty.name(), reply.get(), empty.sizeBytes());
    }
    close();
    claim = next;
    return export;
  }

  /// The device for the requests to the export that was opened last.
  public BlockDevice device(NbdExport export) {
    var current = claim;
    return current == null ? export.device() : current.device();
  }

  /// Whether the connection can never write again. Any thread may call this.
  public boolean isFenced() {
    var current = claim;
    return current != null && current.device().isFenced();
  }

  @Override
  public void close() {
    end(claim);
    claim = null;
  }

  private FencedWriterDevice.Connection connection() {
    boolean isRemote = grantee != null && host != null;
    var peer =
        isRemote
            ? grantee + " at " + host
            : Objects.requireNonNullElse(grantee, "a program on the server");
    return new FencedWriterDevice.Connection(number, peer, isRemote, disconnect);
  }

  private NbdWriterIdentity identity(Request request, FencedWriterDevice.Connection connection)
      throws StorageException {
    var client = grantee == null ? "local" : grantee.substring(grantee.indexOf(' ') + 1);
    return switch (request.prefix()) {
      case "" ->
          request.reconnects()
              ? new NbdWriterIdentity.Guest(connection.number())
              : new NbdWriterIdentity.Plain(connection.peer());
      case NbdExportPrefix.SHARED -> new NbdWriterIdentity.Shared();
      case NbdExportPrefix.EXCLUSIVE -> {
        if (connection.isRemote()) {
          throw new StorageException.Denied(
              "the prefix '%s' is only for local clients; omit it".formatted(request.prefix()));
        }
        yield new NbdWriterIdentity.Local(client + "/" + request.id());
      }
      default ->
          new NbdWriterIdentity.Remote(
              NbdAttachmentId.parse(request.id())
                  .orElseThrow(() ->
                      new StorageException.InvalidArgument(
                          "the export name has a malformed attachment ID"))
                  .ofClient(client));
    };
  }

  /// A client that reconnects does not resend completed writes, and a remote one outlives a power
  /// failure of this machine.
  private @Nullable Claim claim(NbdExport export, Request request) throws StorageException {
    var connection = connection();
    var identity = identity(request, connection);
    var store = export.attachmentStore();
    var uuid = export.contentId().map(NbdContentId::uuid).orElse(null);
    if (store == null || uuid == null) {
      return null;
    }
    boolean synchronous = connection.isRemote() && request.reconnects() && !store.isReplicated();
    var arbiter = registry.retain(uuid, server);
    return new Claim(
        uuid,
        new FencedWriterDevice(export, identity, connection, arbiter, synchronous),
        new CountDownLatch(1));
  }

  /// Returns a description if the client gets an export without data.
  private Optional<String> execute(Request request, Claim claim, boolean readOnly)
      throws IOException {
    var device = claim.device();
    if (!(device.identity instanceof NbdWriterIdentity.Remote(var attachment))) {
      if (device.identity instanceof NbdWriterIdentity.Local && !readOnly) {
        hold(device, "'%s' is attached on another host".formatted(device.volume));
      }
      return Optional.empty();
    }
    boolean isRecorded = NbdWriterArbiter.attachments(device).contains(attachment);
    return switch (request.prefix()) {
      case NbdExportPrefix.DETACH -> {
        if (isRecorded) {
          device.store.update(List.of(), List.of(attachment.toString()));
        }
        yield Optional.of("");
      }
      case NbdExportPrefix.ATTACHED -> {
        if (isRecorded) {
          resume(claim, attachment);
        }
        yield isRecorded ? Optional.empty() : Optional.of("");
      }
      default -> {
        if (!attachment.writable()) {
          registry.chargeReader(claim.uuid(), attachment.client());
        }
        yield Optional.of(
            attach(
                device, attachment, request.prefix().equals(NbdExportPrefix.TAKE_OVER), readOnly));
      }
    };
  }

  private static String attach(
      FencedWriterDevice device, NbdAttachmentId attachment, boolean takeOver, boolean readOnly)
      throws IOException {
    if (attachment.writable() && readOnly) {
      throw new StorageException.ReadOnly(
          "'%s' is read-only for this client; attach it read-only".formatted(device.volume));
    }
    try {
      device.arbiter().attach(device, attachment, takeOver && attachment.writable());
      return attachment.toString();
    } catch (StorageException.ReadOnly | StorageException.OutOfSpace e) {
      if (attachment.writable()) {
        throw e;
      }
      return ""; // the data of a full or damaged pool must stay readable
    }
  }

  private static void resume(Claim claim, NbdAttachmentId attachment) throws IOException {
    var device = claim.device();
    if (attachment.writable()) {
      hold(device, "'%s' is attached by %s".formatted(device.volume, attachment.owner()));
    } else {
      device.arbiter().admitReader(device);
    }
    Thread.ofVirtual().start(() -> disconnectWhenReleased(claim));
  }

  private static void hold(FencedWriterDevice device, String description) throws IOException {
    device.arbiter().admit(device);
    device.store.keepLease(description);
  }

  /// The half-open connection of a dead machine would keep the volume in use.
  private static void disconnectWhenReleased(Claim claim) {
    var device = claim.device();
    try {
      boolean isOver = false;
      while (!isOver) {
        isOver =
            claim.ended().await(RELEASE_POLL_MILLIS, TimeUnit.MILLISECONDS)
                || NbdWriterArbiter.fenceIfReleased(device, NbdWriterArbiter.attachments(device));
      }
    } catch (IOException | InterruptedException e) {
      LOG.log(Level.DEBUG, "Cannot check an attachment; its client must reconnect", e);
      device.connection.disconnect().run();
    }
  }

  private void end(@Nullable Claim ended) {
    if (ended != null) {
      ended.ended().countDown();
      ended.device().close();
      registry.release(ended.uuid());
    }
  }
}
