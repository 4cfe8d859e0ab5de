package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A baseline without a server: fio writes directly to a file.
record RawFileTarget(Path path) implements BenchmarkTarget {
  @Override
  public String name() {
    return "raw file, fdatasync";
  }

  @Override
  public String serve(NbdWorkload.InitialState ground, long sizeBytes)
      throws IOException, InterruptedException {
    if (ground == NbdWorkload.InitialState.SNAPSHOTTED) {
      throw new IllegalArgumentException("a raw file has no snapshots");
    }
    close();
    BenchmarkSubprocess.run("truncate", "--size=" + sizeBytes, path.toString());
    if (ground == NbdWorkload.InitialState.MAPPED) {
      BenchmarkSubprocess.run(
          "fio", "--name=fill", "--filename=" + path, "--rw=write", "--bs=64k", "--end_fsync=1");
    }
    return path.toString();
  }

  @Override
  public void close() throws IOException {
    Files.deleteIfExists(path);
  }
}
