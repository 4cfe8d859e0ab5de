package io.lumeo.cluster.node;

import io.lumeo.common.DurableFiles;
import io.lumeo.common.supervisor.ComponentSupervisor;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/// The parts of a gateway that its NBD socket does not need. Each starts, fails and is retried by
/// itself, except at the gateway's first start, which a wrong option should end.
final class GatewayComponents implements Closeable {
  /// Exists in the data directory from the first attempt to start until one has succeeded.
  private static final String FIRST_START = "first-start";

  private final Path directory;
  private final ComponentSupervisor supervisor =
      new ComponentSupervisor(ComponentSupervisor.Timing.DEFAULT);

  private final Closer listeners; // guarded by this
  private boolean isClosed; // guarded by this

  /// Opens a listener, and leaves nothing open if it fails.
  @FunctionalInterface
  interface ListenerOpener {
    Closeable open() throws IOException;
  }

  GatewayComponents(NodeConfiguration node) {
    directory = node.dataDirectory();
    listeners = new Closer(node.id());
  }

  /// Records that no gateway has started in a data directory yet.
  static void markNew(Path directory) throws IOException {
    DurableFiles.write(directory.resolve(FIRST_START), new byte[0]);
  }

  static boolean isFirstStart(Path directory) {
    return Files.exists(directory.resolve(FIRST_START));
  }

  /// Returns when the component has started, failed or got stuck.
  void supervise(String name, ComponentSupervisor.Action action) throws IOException {
    var component = supervisor.supervise(name, action);
    if (isFirstStart(directory)) {
      component.requireFirstRun();
    } else {
      component.awaitFirstRun();
    }
  }

  /// Tries to open a listener until that succeeds.
  void listen(String name, ListenerOpener opener) throws IOException {
    var isOpen = new AtomicBoolean();
    supervise(
        name,
        () -> {
          if (!isOpen.get()) {
            keep(opener.open());
            isOpen.set(true);
          }
        });
  }

  /// Records that the gateway has started.
  void finishStart() throws IOException {
    if (isFirstStart(directory)) {
      Files.delete(directory.resolve(FIRST_START));
      DurableFiles.sync(directory);
    }
  }

  /// One line for each component that has failed or is stuck.
  List<String> faults() {
    return supervisor.faults().stream().map(it -> it.subject() + ": " + it.detail()).toList();
  }

  @Override
  public synchronized void close() throws IOException {
    isClosed = true;
    supervisor.close();
    listeners.close();
  }

  private synchronized void keep(Closeable listener) throws IOException {
    if (isClosed) {
      listener.close();
    } else {
      listeners.register(listener);
    }
  }
}
