package io.lumeo.service.mount;

import io.lumeo.agent.process.SystemdNotifier;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.helper.RootHelperServer;
import io.lumeo.host.HostDaemon;
import io.lumeo.service.environment.LvmScanGuard;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.share.ShareMonitor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/// Runs the root helper in this process until it is stopped.
public record DaemonRunnerService(LocalServiceContext context) {

  /// Runs the root helper.
  ///
  /// @param users who may connect, besides root
  /// @param started called when the socket listens
  public void runHelper(Path socket, List<String> users, Runnable started)
      throws IOException, InterruptedException {
    var allowed = new HashSet<>(users);
    allowed.add("root");
    try (var _ =
        RootHelperServer.start(socket, new LvmScanGuard(LocalCommandRunner.direct()), allowed)) {
      var daemon = createDaemon();
      started.run();
      context.requester().stop().arm();
      reportListening(socket);
      daemon.runAsHelper(allowed);
    }
  }

  /// Supervises this host's attachments while there are any, unless the root helper does.
  ///
  /// @throws IOException if the caller is not root
  public void runHelperOnDemand() throws IOException, InterruptedException {
    context.requester().stop().arm();
    createDaemon().runOnDemand();
  }

  private HostDaemon createDaemon() throws IOException {
    // Not the configuration of the pool whose command has started the daemon.
    var selector = StorageSystemSelector.of(null, context.environment().defaultConfiguration());
    var host = new LocalServiceContext(context.environment(), selector, context.requester());
    return HostDaemon.create(
        this::awaitStop,
        new ShareMonitor(host)::tick,
        request -> ServerMountService.execute(context.environment(), request));
  }

  private boolean awaitStop(Duration timeout) {
    LockSupport.parkNanos(timeout.toNanos());
    return context.requester().stop().isRequested() || Thread.currentThread().isInterrupted();
  }

  /// Tells systemd, if it has started this process, that dependent units may start.
  public static void reportListening(Path socket) {
    SystemdNotifier.ofProcess().ready("listening on " + socket);
  }
}
