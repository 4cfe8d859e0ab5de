package io.lumeo.simulation;

import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// A bug that is injected by editing the cluster's source.
///
/// @param rule the rule that it breaks
record PlantedFault(String name, String rule, List<Edit> edits) {
  /// A change to one class.
  ///
  /// @param type its module and name, as in `gateway/GatewayLease`
  /// @param original must occur once; white space does not count
  record Edit(String type, String original, String replacement) {
    String className() {
      return "io.lumeo.cluster." + type.replace('/', '.');
    }

    Path file() {
      return RepositoryPaths.root()
          .resolve("cluster/" + type.substring(0, type.indexOf('/')) + "/src/main/java")
          .resolve(className().replace('.', '/') + ".java");
    }

    String applyTo(String source) {
      var pattern =
          original
              .replaceAll("\\s", "")
              .chars()
              .mapToObj(c -> Pattern.quote(Character.toString(c)));
      var matcher = Pattern.compile(pattern.collect(Collectors.joining("\\s*"))).matcher(source);
      long found = matcher.results().count();
      if (found != 1) {
        throw new AssertionError(
            "%s contains `%s` %d times instead of once; update the planted fault"
                .formatted(type, original, found));
      }
      return matcher.replaceFirst(Matcher.quoteReplacement(replacement));
    }
  }

  /// The changed sources by the names of their classes.
  ///
  /// @throws AssertionError if an edit no longer fits
  Map<String, String> sources() throws IOException {
    var sources = new TreeMap<String, String>();
    for (var edit : edits) {
      var source = sources.getOrDefault(edit.className(), Files.readString(edit.file()));
      sources.put(edit.className(), edit.applyTo(source));
    }
    return sources;
  }

  /// The class whose histories are to find it.
  Class<?> history() {
    return switch (rule) {
      case "linearizable reads" -> LinearizableReadSimulation.class;
      case "handover", "attachment tag" -> MigrationModelTest.class;
      case "restore" -> RestoreSimulation.class;
      case "file garbage collection", "erasure coding", "upgrade" -> FileSimulation.class;
      default -> VolumeSimulation.class;
    };
  }

  @Override
  public String toString() {
    return name;
  }
}
