package io.lumeo.nbd.writer;

import io.lumeo.block.holder.TcpEndpoints;
import io.lumeo.block.holder.VolumeHolder.RemoteGuest;
import io.lumeo.nbd.NbdHolderStore;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Tells remote guests about connections that only their side still has, as after a power failure
/// of the server. libvirt cannot enable keepalive, so QEMU would wait for a reply forever.
///
/// It sends a SYN with the addresses and ports of the lost connection. The guest's host answers
/// with an ACK, and this host then with a reset. See RFC 9293, section 3.5.1. This needs no
/// privileges, and fails locally for a connection that exists. Thread-safe.
final class HalfOpenConnectionResetter {
  private static final System.Logger LOG =
      System.getLogger(HalfOpenConnectionResetter.class.getName());
  private static final int RETRY_MILLIS = 5000;

  private final NbdHolderStore store;
  private final CountDownLatch closed;
  private final Set<List<Object>> running = ConcurrentHashMap.newKeySet();

  HalfOpenConnectionResetter(NbdHolderStore store, CountDownLatch closed) {
    this.store = store;
    this.closed = closed;
  }

  /// Tries until the host has answered, or no holder of the volume has these endpoints.
  ///
  /// @param endpoints null to do nothing
  void start(String uuid, String host, @Nullable TcpEndpoints endpoints) {
    if (endpoints == null || !running.add(List.of(host, endpoints))) {
      return;
    }
    Thread.ofPlatform()
        .daemon()
        .name("nbd-reset")
        .start(() -> {
          try {
            boolean isDone = closed.getCount() == 0;
            while (!isDone) {
              isDone =
                  tryReset(uuid, host, endpoints)
                      || closed.await(RETRY_MILLIS, TimeUnit.MILLISECONDS);
            }
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          } finally {
            running.remove(List.of(host, endpoints));
          }
        });
  }

  private boolean tryReset(String uuid, String host, TcpEndpoints endpoints) {
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      if (!store
          .read(uuid)
          .select(it -> it instanceof RemoteGuest guest && guest.endpoints().equals(endpoints))
          .isEmpty()) {
        socket.setReuseAddress(true);
        socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
        socket.bind(new InetSocketAddress(endpoints.serverAddress(), endpoints.serverPort()));
        socket.connect(new InetSocketAddress(host, endpoints.clientPort()), RETRY_MILLIS);
      }
      return true;
    } catch (ConnectException _) {
      return true; // refused, so the other side has no such connection any more
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.DEBUG,
          "Cannot reset a connection of {0} yet: {1}",
          host,
          e.getMessage());
      return false;
    }
  }
}
