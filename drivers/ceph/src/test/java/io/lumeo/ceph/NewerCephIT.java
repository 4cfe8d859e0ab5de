package io.lumeo.ceph;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephRig;

/// The same on Debian 13's Ceph 18: its daemons and its programs.
@Nightly
class NewerCephIT extends RealCephIT {
  @Override
  CephRig.Release release() {
    return CephRig.Release.DEBIAN_13;
  }
}
