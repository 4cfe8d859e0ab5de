package io.lumeo.compatibility.ceph;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephTestCluster;
import org.junit.jupiter.api.Tag;

/// The same on Debian 13's Ceph 18: its daemons and its programs.
@Nightly
@Tag("ceph")
@Tag("policies")
class OperationsOnNewerCephIT extends OperationsOnCephIT {
  @Override
  CephTestCluster.Release release() {
    return CephTestCluster.Release.DEBIAN_13;
  }
}
