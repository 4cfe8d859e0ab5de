package io.lumeo.benchmarks;

import io.lumeo.block.FileDevice;
import io.lumeo.testing.rig.ThinTools;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Compares `pool check` and `pool dump` with `thin_check` and `thin_dump` 1.x. Whole processes
/// alternate on one cached file created by `thin_restore`. Output is discarded.
final class MetadataBenchmark {
  private static final long MAPPINGS = 8_000_000;
  private static final int DEVICES = 8;
  private static final int ROUNDS = 7;
  private static final long METADATA_BYTES = 256L << 20;

  /// A prime, which scatters the runs over distinct data locations.
  private static final long STRIDE = 1_000_003;

  private MetadataBenchmark() {}

  static List<BenchmarkResult> run(Path lumeo, Path scratch)
      throws IOException, InterruptedException {
    var figures = new ArrayList<BenchmarkResult>();
    for (int runLength : new int[] {1, 10, 1000}) {
      var metadata = create(scratch, runLength);
      for (var verb : List.of("check", "dump")) {
        figures.add(
            compare(
                "`pool %1$s`, 8 million mappings in runs of %2$,d : `thin_%1$s`"
                    .formatted(verb, runLength),
                List.of(lumeo.toString(), "pool", verb, metadata.toString()),
                List.of(ThinTools.program("thin_" + verb).toString(), metadata.toString())));
      }
      Files.delete(metadata);
    }
    return figures;
  }

  private static Path create(Path scratch, int runLength) throws IOException {
    var xml = scratch.resolve("mappings.xml");
    long runs = MAPPINGS / runLength;
    try (var out = Files.newBufferedWriter(xml)) {
      out.write(
          "<superblock uuid='' time='0' transaction='0' version='2' data_block_size='128' nr_data_blocks='%d'>\n"
              .formatted(2 * MAPPINGS));
      for (int device = 0; device < DEVICES; device++) {
        out.write(
            "<device dev_id='%d' mapped_blocks='%d' transaction='0' creation_time='0' snap_time='0'>\n"
                .formatted(device, MAPPINGS / DEVICES));
        for (long run = 0; run < runs / DEVICES; run++) {
          long place = (run * DEVICES + device) * STRIDE % runs;
          out.write("<range_mapping time='0' origin_begin='" + run * runLength);
          out.write("' data_begin='" + place * runLength + "' length='" + runLength + "'/>\n");
        }
        out.write("</device>\n");
      }
      out.write("</superblock>\n");
    }
    var metadata = scratch.resolve("mappings.meta");
    FileDevice.create(metadata, METADATA_BYTES).close();
    ThinTools.restore(xml, metadata);
    Files.delete(xml);
    return metadata;
  }

  private static BenchmarkResult compare(String what, List<String> ours, List<String> theirs)
      throws IOException, InterruptedException {
    millis(ours); // fills the page cache for both
    var ourMillis = new ArrayList<Double>();
    var theirMillis = new ArrayList<Double>();
    for (int round = 0; round < ROUNDS; round++) {
      ourMillis.add(millis(ours));
      theirMillis.add(millis(theirs));
    }
    var medians =
        "%,.0f ms : %,.0f ms".formatted(Medians.median(ourMillis), Medians.median(theirMillis));
    BenchmarkProgressLog.print("%-48s %s".formatted(what, medians));
    return new BenchmarkResult(
        what,
        medians,
        Medians.ofRatios(ourMillis, theirMillis),
        "×",
        new BenchmarkResult.Target.AtMost(1));
  }

  private static double millis(List<String> command) throws IOException, InterruptedException {
    var builder = new ProcessBuilder(command).redirectOutput(ProcessBuilder.Redirect.DISCARD);
    long began = System.nanoTime();
    var process = builder.start();
    var errors = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(
          "%s failed with %d: %s"
              .formatted(String.join(" ", command), process.exitValue(), errors));
    }
    return (System.nanoTime() - began) / 1e6;
  }
}
