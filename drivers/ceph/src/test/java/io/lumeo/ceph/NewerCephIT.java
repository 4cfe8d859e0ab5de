package io.lumeo.ceph;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephRig;

/// Runs the suite against Debian 13's Ceph 18 daemons and tools.
@Nightly
class NewerCephIT extends RealCephIT {
  @Override
  CephRig.Release release() {
    return CephRig.Release.DEBIAN_13;
  }
}
