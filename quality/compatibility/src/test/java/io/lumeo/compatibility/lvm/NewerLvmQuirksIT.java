package io.lumeo.compatibility.lvm;

import io.lumeo.testing.Nightly;
import io.lumeo.testing.rig.LvmTools;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/// Runs the LVM quirk tests with Debian 13's LVM.
@Tag("lvm")
@Nightly
class NewerLvmQuirksIT extends LvmQuirksIT {
  @Override
  LvmGuest open(Path directory) throws IOException {
    return super.open(directory).withLvmOf(LvmTools.ofDebian13());
  }
}
