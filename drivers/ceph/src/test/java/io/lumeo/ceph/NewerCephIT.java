package io.lumeo.ceph;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephTestCluster;

/// Runs the suite against Debian 13's Ceph 18 daemons and tools.
@Nightly
class NewerCephIT extends RealCephIT {
  @Override
  CephTestCluster.Release release() {
    return CephTestCluster.Release.DEBIAN_13;
  }
}
