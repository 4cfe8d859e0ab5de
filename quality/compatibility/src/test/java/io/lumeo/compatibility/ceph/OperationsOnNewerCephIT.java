package io.lumeo.compatibility.ceph;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.CephRig;
import org.junit.jupiter.api.Tag;

/// The same on Debian 13's Ceph 18: its daemons and its programs.
@Nightly
@Tag("ceph")
@Tag("policies")
class OperationsOnNewerCephIT extends OperationsOnCephIT {
  @Override
  CephRig.Release release() {
    return CephRig.Release.DEBIAN_13;
  }
}
