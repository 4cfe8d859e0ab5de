package io.lumeo.compatibility.cluster;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;

/// The ways in which a test damages a file.
enum FileCorruption {
  /// Flips one bit in a byte that is in use.
  FLIP {
    @Override
    void inflict(Path file, Random random) throws IOException {
      try (var access = new RandomAccessFile(file.toFile(), "rw")) {
        var head = new byte[(int) Math.min(access.length(), USED_BYTES)];
        access.readFully(head);
        var used = IntStream.range(0, head.length).filter(at -> head[at] != 0).toArray();
        if (used.length > 0) {
          int at = used[random.nextInt(used.length)];
          access.seek(at);
          access.write(head[at] ^ 1 << random.nextInt(Byte.SIZE));
        }
      }
    }
  },
  DELETION {
    @Override
    void inflict(Path file, Random random) throws IOException {
      Files.delete(file);
    }
  };

  /// The files of a store are large and sparse; a small test uses their beginnings.
  private static final int USED_BYTES = 4 << 20;

  abstract void inflict(Path file, Random random) throws IOException;

  /// Flips a bit in every occurrence of the start of `content`, and returns the number of
  /// occurrences.
  static int flipWithin(Path file, byte[] content) throws IOException {
    try (var access = new RandomAccessFile(file.toFile(), "rw")) {
      var page = new byte[4096];
      int flipped = 0;
      for (long at = 0; at < 16L * USED_BYTES; at += page.length) {
        access.seek(at);
        access.readFully(page);
        if (Arrays.equals(page, 0, page.length, content, 0, page.length)) {
          access.seek(at);
          access.write(page[0] ^ 1);
          flipped++;
        }
      }
      return flipped;
    }
  }
}
