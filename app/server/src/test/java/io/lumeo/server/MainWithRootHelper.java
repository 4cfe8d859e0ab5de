package io.lumeo.server;

import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.helper.RootHelperClient;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.service.environment.ProcessEnvironment;
import java.nio.file.Path;

/// Runs `lumeo` with LVM commands delegated to a root helper in the test, so that the simulated
/// host outlives the process.
final class MainWithRootHelper {
  /// Names the helper's socket.
  static final String HELPER = "LUMEO_TEST_HELPER";

  private MainWithRootHelper() {}

  public static void main(String[] arguments) {
    var real = ProcessEnvironment.real();
    var helper = Path.of(real.environment().apply(HELPER).orElseThrow());
    Main.run(
        new ProcessEnvironment(
            real.environment(),
            real.defaultConfiguration(),
            real.defaultState(),
            new HostConnector() {
              @Override
              public CommandRunner local(boolean sudo) {
                return new RootHelperClient(helper, LocalCommandRunner.direct());
              }

              @Override
              public CommandRunner ssh(String destination, boolean sudo) {
                throw new AssertionError("there is no host " + destination);
              }
            },
            real.time(),
            real.random()),
        arguments);
  }
}
