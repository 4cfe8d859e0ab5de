package io.lumeo.thin;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.MemoryDevice;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.rig.ThinTools;
import io.lumeo.thin.repair.ThinPoolModelTest;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Runs random histories against a model. After each commit, thin_check 1.x must find no problem,
/// and thin_dump must match both the model and Lumeo's dump. A metadata snapshot must match the
/// model at the time it was taken.
@Execution(ExecutionMode.CONCURRENT)
public class FormatIT {
  private static final long METADATA_BYTES = 2 << 20;
  private static final int COMMITS = 16;

  @TempDir private Path directory;

  @SeededTest(seeds = 2, nightly = 4)
  void upstreamToolsAcceptEveryCommitAndMatchTheModel(Random random) throws IOException {
    var image = directory.resolve("metadata");
    try (var metadata = new MemoryDevice(METADATA_BYTES)) {
      var model = new SharingModel(random, metadata, new NullDataDevice(3000L << 16));
      try {
        for (int commit = 0; commit < COMMITS; commit++) {
          model.nextCommit();
          save(metadata, image);
          ThinTools.expectClean(image);
          var theirs = ThinDump.parse(ThinTools.dump(image));
          model.check(theirs);
          model.checkChanges();
          if (model.isHeld()) {
            var held = ThinTools.tool("thin_dump").run("-m", image).expectSuccess().stdout();
            model.checkHeld(ThinDump.parse(held));
          }
          assertThat(ThinDump.parse(ThinDump.dumpWithLumeo(image))).isEqualTo(theirs);
          ThinPoolModelTest.assertConsistent(metadata);
        }
        model.close();
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError(e.getMessage() + "\n" + String.join("\n", model.log), e);
      }
    }
  }

  public static void save(BlockDevice device, Path file) throws IOException {
    var bytes = new byte[(int) device.sizeBytes()];
    device.read(0, MemorySegment.ofArray(bytes));
    Files.write(file, bytes);
  }
}
