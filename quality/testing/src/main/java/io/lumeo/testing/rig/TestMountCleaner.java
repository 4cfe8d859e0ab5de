package io.lumeo.testing.rig;

import static org.awaitility.Awaitility.await;

import io.lumeo.testing.ExternalTool;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.core.ConditionTimeoutException;

/// Unmounts the file systems that a test has mounted.
public final class TestMountCleaner {
  private TestMountCleaner() {}

  /// Unmounts as soon as the file system is no longer busy. It can be busy although the test has
  /// closed its files: a process that another test is starting holds a copy of each until it runs.
  /// If it stays busy the test fails, and the mount is detached so that it is not left behind.
  public static void unmount(Path mountPoint) {
    var umount = ExternalTool.named("umount");
    try {
      await("the unmounting of " + mountPoint)
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .until(() -> umount.run(mountPoint), result -> !result.stderr().contains("is busy"))
          .expectSuccess();
    } catch (ConditionTimeoutException stillBusy) {
      umount.run("--lazy", mountPoint).expectSuccess();
      throw stillBusy;
    }
  }
}
