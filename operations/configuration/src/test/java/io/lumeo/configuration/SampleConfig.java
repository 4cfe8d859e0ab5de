package io.lumeo.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.testing.RepositoryPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Sample configurations and parsing helpers.
public final class SampleConfig {
  static final String FILE = "lumeo.yaml";
  static final Path EXAMPLE = RepositoryPaths.path(Path.of("docs/lumeo.example.yaml"));

  public static final ConfigurationReader READER = new ConfigurationReader();

  private SampleConfig() {}

  public static ConfigSourceFile source(String yaml) {
    return new ConfigSourceFile(FILE, yaml);
  }

  public static String example() throws IOException {
    return Files.readString(EXAMPLE);
  }

  static Configuration valid(String... files) {
    var result = read(files);
    assertThat(result).as("%s", result).isInstanceOf(ConfigParseResult.Valid.class);
    return ((ConfigParseResult.Valid) result).configuration();
  }

  /// The formatted errors, without the file name.
  public static List<String> errors(String... files) {
    return switch (read(files)) {
      case ConfigParseResult.Valid valid -> List.of();
      case ConfigParseResult.Invalid(var errors) ->
          errors.stream().map(error -> error.toString().replace(FILE + ":", "")).toList();
    };
  }

  private static ConfigParseResult read(String... files) {
    var sources = new java.util.ArrayList<ConfigSourceFile>();
    for (int i = 0; i < files.length; i++) {
      sources.add(new ConfigSourceFile(i == 0 ? FILE : "conf.d/%d.yaml".formatted(i), files[i]));
    }
    return READER.read(sources);
  }
}
