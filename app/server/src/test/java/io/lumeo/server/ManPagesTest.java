package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.common.json.Json;
import io.lumeo.service.environment.ProcessEnvironment;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Verifies that the man pages in `packaging/man` are up to date. `-Drewrite` regenerates them.
class ManPagesTest {
  private static final Path DIRECTORY =
      Path.of(System.getProperty("lumeo.root"), "packaging", "man").toAbsolutePath();

  private static Map<String, String> pages() throws IOException {
    var silent = new PrintWriter(Writer.nullWriter());
    var console =
        new CliConsole(
            new BufferedReader(Reader.nullReader()), silent, silent, () -> false, "lumeo");
    // Completion mode instantiates all subcommands.
    var pages =
        ManPage.all(
            LumeoCommand.commandLine(
                console,
                Main.entries(ProcessEnvironment.real(), console, new GracefulShutdownHook()),
                "completion"));
    pages.put("lumeo.yaml.5", ManPage.configuration(schema()));
    return pages;
  }

  /// Reads the published schema, which a configuration test keeps up to date.
  private static Map<?, ?> schema() throws IOException {
    var file = DIRECTORY.resolveSibling("../docs/lumeo.schema.json").normalize();
    return (Map<?, ?>) Objects.requireNonNull(Json.read(Files.readAllBytes(file)));
  }

  @Test
  void everyCommandHasItsPage() throws IOException {
    var pages = pages();
    if (System.getProperty("rewrite", "").equals("true")) {
      for (var page : pages.entrySet()) {
        Files.createDirectories(DIRECTORY);
        Files.writeString(DIRECTORY.resolve(page.getKey()), page.getValue());
      }
    }
    var files = new TreeSet<String>();
    try (var all = Files.list(DIRECTORY)) {
      all.forEach(file -> files.add(String.valueOf(file.getFileName())));
    }
    assertThat(files.remove("mount.lumeo.8")).as("the handwritten page").isTrue();
    assertThat(files).as("rewrite them with -Drewrite=true").isEqualTo(pages.keySet());
    for (var page : pages.entrySet()) {
      assertThat(Files.readString(DIRECTORY.resolve(page.getKey())))
          .as("%s; rewrite it with -Drewrite=true", page.getKey())
          .isEqualTo(page.getValue());
    }
  }
}
