package io.lumeo.cluster.network;

import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterRequest;
import io.lumeo.cluster.protocol.DatanodeRequest;
import io.lumeo.cluster.protocol.EventLoop;
import io.lumeo.cluster.protocol.JoinRequest;
import io.lumeo.cluster.protocol.PeerIdentity;
import io.lumeo.cluster.protocol.RpcHandler;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.RemedyAction;
import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/// The server side of an RPC connection. It stops reading while too many bytes are pending, so a
/// peer that does not read uses bounded memory and delays no other peer.
///
/// The thread that reads the requests also writes the replies that are ready at once, which saves a
/// thread switch. It may block there, because that delays only this peer. A second thread writes
/// the other replies.
final class RpcServerConnection {
  /// The bytes of requests and replies that a connection may have under way.
  private static final int WINDOW_BYTES = FramedTlsConnection.MAX_FRAME_BYTES;

  /// The minimum weight of a request.
  private static final int MIN_REQUEST_BYTES = 16 << 10;

  private record Reply(Supplier<RpcFrame> frame, int weight) {}

  private final EventLoop loop;
  private final RpcHandler service;
  private final NodeSocket socket;
  private final FramedTlsConnection connection;
  private final RevocationList revoked;
  private final Semaphore window = new Semaphore(WINDOW_BYTES);
  private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
  private final ReentrantLock writing = new ReentrantLock();
  private final Thread reader = Thread.currentThread();

  /// Confined to the reader.
  private final Queue<Reply> immediateReplies = new ArrayDeque<>();

  /// Must be called on the thread that will call [#run].
  RpcServerConnection(
      EventLoop loop,
      RpcHandler service,
      NodeSocket socket,
      FramedTlsConnection connection,
      RevocationList revoked) {
    this.loop = loop;
    this.service = service;
    this.socket = socket;
    this.connection = connection;
    this.revoked = revoked;
  }

  /// Serves until the connection ends.
  void run() throws IOException, InterruptedException {
    var writer =
        Thread.ofPlatform()
            .daemon()
            .name("to-" + socket.socket().getRemoteSocketAddress())
            .start(this::writeQueuedReplies);
    try {
      while (true) {
        dispatch(connection.read());
        if (!connection.hasBufferedInput()) {
          writeImmediateReplies();
        }
      }
    } finally {
      socket.close();
      writer.interrupt();
    }
  }

  private void dispatch(RpcFrame frame) throws IOException, InterruptedException {
    long id = frame.id();
    ClusterRequest<?> request;
    try {
      requireNoConflict();
      request = authorize(RpcMessageCodec.request(frame));
    } catch (ClusterException refusal) {
      frame.data().release();
      send(() -> RpcMessageCodec.failure(id, refusal), admit(0));
      return;
    }
    int weight =
        admit(request instanceof DatanodeRequest.Read read ? read.lengthBytes() : frame.size());
    loop.execute(() ->
        loop.onComplete(
            service.handle(connection.peer(), request),
            reply -> {
              frame.data().release();
              send(() -> RpcMessageCodec.reply(id, reply, connection.schema()), weight);
            },
            failure -> {
              frame.data().release();
              send(() -> RpcMessageCodec.failure(id, failure), weight);
            }));
  }

  private void send(Supplier<RpcFrame> frame, int weight) {
    (Thread.currentThread().equals(reader) ? immediateReplies : replies)
        .add(new Reply(frame, weight));
  }

  /// `UNREACHABLE`, so that the caller goes on to another node, as if this one were down.
  private void requireNoConflict() throws ClusterException {
    var conflict = connection.versionConflict();
    if (conflict.isPresent()) {
      throw new ClusterException(
          ClusterException.Code.UNREACHABLE,
          "%s is rejected because it runs %s: %s"
              .formatted(
                  connection.peer().id(), connection.handshake().software(), conflict.get()));
    }
  }

  private ClusterRequest<?> authorize(ClusterRequest<?> request) throws ClusterException {
    var peer = connection.peer();
    if (revoked.isRevoked(connection.subject())) {
      throw new ClusterException(
          ClusterException.Code.DENIED,
          "the certificate of %s '%s' is revoked"
              .formatted(JsonRecordMapper.enumName(peer.role()), peer.id()),
          RemedyAction.CREATE_JOIN_TOKEN
              .of()
              .withInstruction(
                  "to join again, move the node's directory away and use a new token from"
                      + " '{command}'"));
    }
    // Otherwise a renewal at a master unaware of a revocation would undo it.
    boolean claimsAnother =
        request instanceof JoinRequest.RenewCertificate reissue
            && reissue.revocations() != connection.subject().revocations();
    if (claimsAnother || !RpcAccessPolicy.maySend(peer, request)) {
      throw new ClusterException(
          ClusterException.Code.DENIED,
          "the certificate of %s '%s' does not allow %s; check that the node's id and role are those it joined with"
              .formatted(
                  JsonRecordMapper.enumName(peer.role()),
                  peer.id(),
                  RpcMessageCodec.name(request.getClass())));
    }
    return request;
  }

  /// Waits for window capacity and returns the amount acquired. An unauthenticated client gets one
  /// request at a time.
  private int admit(long bytes) throws IOException, InterruptedException {
    int weight =
        connection.peer().role() == PeerIdentity.Role.ANONYMOUS
            ? WINDOW_BYTES
            : Math.clamp(bytes, MIN_REQUEST_BYTES, WINDOW_BYTES);
    if (window.availablePermits() < weight) {
      writeImmediateReplies(); // they hold capacity
    }
    while (!window.tryAcquire(weight, 1, TimeUnit.SECONDS)) {
      if (!socket.isOpen()) {
        throw new SocketException("the connection was closed");
      }
    }
    return weight;
  }

  private void writeImmediateReplies() throws IOException {
    if (!immediateReplies.isEmpty() && writing.tryLock()) {
      try {
        writeAll(immediateReplies);
      } finally {
        writing.unlock();
      }
    } else {
      replies.addAll(immediateReplies);
      immediateReplies.clear();
    }
  }

  private void writeQueuedReplies() {
    try {
      while (true) {
        var first = replies.take();

        writing.lock();
        try {
          write(first);
          writeAll(replies);
        } finally {
          writing.unlock();
        }
      }

    } catch (IOException | InterruptedException _) {
      // The reader then fails too, and reports it.
      socket.close();
    } catch (RuntimeException | Error bug) {
      loop.fatal(bug);
    }
  }

  private void writeAll(Queue<Reply> queue) throws IOException {
    for (var reply = queue.poll(); reply != null; reply = queue.poll()) {
      write(reply);
    }
    connection.flush();
  }

  private void write(Reply reply) throws IOException {
    var frame = reply.frame().get();
    connection.write(frame);
    frame.data().release();
    window.release(reply.weight());
  }
}
