package io.lumeo.compatibility.ceph;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephTestCluster;
import org.junit.jupiter.api.Tag;

/// Runs the operations suite with the daemons and tools of Debian 13's Ceph 18.
@Nightly
@Tag("ceph")
@Tag("policies")
class OperationsOnNewerCephIT extends OperationsOnCephIT {
  @Override
  CephTestCluster.Release release() {
    return CephTestCluster.Release.DEBIAN_13;
  }
}
