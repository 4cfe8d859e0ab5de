package io.lumeo.compatibility.cluster;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.driver.ClusterAdmin;
import io.lumeo.cluster.driver.ClusterDriver;
import io.lumeo.cluster.driver.RollingUpgrade;
import io.lumeo.cluster.node.ClusterAdminDirectory;
import io.lumeo.testing.TestTimeouts;
import java.lang.System.Logger.Level;
import java.time.InstantSource;
import java.util.Map;

/// Runs a rolling upgrade with the test's own restart action.
final class TestUpgradeRunner {
  private static final System.Logger LOG = System.getLogger(TestUpgradeRunner.class.getName());

  private TestUpgradeRunner() {}

  static RollingUpgrade of(ClusterAdminDirectory cluster, RollingUpgrade.NodeRestarter restart)
      throws StorageException {
    var credentials = Map.of("credentials", cluster.credentials().toString());
    var system =
        new ClusterDriver().open("cluster", credentials, cluster.path(), InstantSource.system());
    return ClusterAdmin.of(system)
        .upgrade(
            new RollingUpgrade.Settings(
                restart,
                TestTimeouts.HANG,
                progress -> LOG.log(Level.INFO, progress),
                () -> false));
  }
}
