package io.lumeo.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.ClassOrdererContext;

/// Starts the longest test classes first, by `quality/check/class-times.tsv`, so that no core is
/// idle at the end of a parallel run. A class without a recorded time counts as long.
public final class LongestFirstClassOrderer implements ClassOrderer {
  private final Map<String, Double> seconds;

  /// For JUnit.
  public LongestFirstClassOrderer() {
    try (var lines = Files.lines(RepositoryPaths.root().resolve("quality/check/class-times.tsv"))) {
      seconds =
          lines
              .map(line -> line.split("\t", 2))
              .collect(Collectors.toMap(row -> row[1], row -> Double.valueOf(row[0]), Math::max));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void orderClasses(ClassOrdererContext context) {
    context
        .getClassDescriptors()
        .sort(
            Comparator.comparingDouble(
                test -> -seconds.getOrDefault(test.getTestClass().getName(), Double.MAX_VALUE)));
  }
}
