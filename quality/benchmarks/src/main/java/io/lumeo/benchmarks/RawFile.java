package io.lumeo.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// No server at all: a plain file that fio writes itself.
record RawFile(Path path) implements Contestant {
  @Override
  public String name() {
    return "raw file, fdatasync";
  }

  @Override
  public String serve(Workload.Ground ground, long sizeBytes)
      throws IOException, InterruptedException {
    if (ground == Workload.Ground.SNAPSHOTTED) {
      throw new IllegalArgumentException("a raw file has no snapshots");
    }
    close();
    Program.run("truncate", "--size=" + sizeBytes, path.toString());
    if (ground == Workload.Ground.MAPPED) {
      Program.run(
          "fio", "--name=fill", "--filename=" + path, "--rw=write", "--bs=64k", "--end_fsync=1");
    }
    return path.toString();
  }

  @Override
  public void close() throws IOException {
    Files.deleteIfExists(path);
  }
}
