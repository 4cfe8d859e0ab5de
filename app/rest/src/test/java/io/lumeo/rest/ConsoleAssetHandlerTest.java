package io.lumeo.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.http.ApiResponse;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsoleAssetHandlerTest {
  @TempDir Path classes;

  private ConsoleAssetHandler console;

  @BeforeEach
  void build() throws IOException {
    var root = Files.createDirectories(classes.resolve("io/lumeo/console"));
    Files.writeString(root.resolve("index.html"), "<!doctype html>");
    Files.writeString(Files.createDirectories(root.resolve("assets")).resolve("a-1.js"), "run()");
    Files.writeString(classes.resolve("io/lumeo/secret.txt"), "secret");
    console =
        new ConsoleAssetHandler(new URLClassLoader(new URL[] {classes.toUri().toURL()}, null));
  }

  private static String text(ApiResponse response) {
    return new String(
        ((ApiResponse.BufferedBody) response.content()).bytes(), StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/volumes", "/volumes/db/snapshots"})
  void consoleRoutesServeTheIndexPage(String path) {
    var page = console.serve(path).orElseThrow();

    assertThat(text(page)).isEqualTo("<!doctype html>");
    assertThat(page.mediaType()).isEqualTo("text/html; charset=utf-8");
    assertThat(page.headers())
        .containsEntry("Cache-Control", "no-cache")
        .hasEntrySatisfying(
            "Content-Security-Policy",
            policy -> assertThat(policy).contains("default-src 'self'").doesNotContain("unsafe"));
  }

  @Test
  void hashedAssetsAreImmutable() {
    var script = console.serve("/assets/a-1.js").orElseThrow();

    assertThat(text(script)).isEqualTo("run()");
    assertThat(script.mediaType()).startsWith("text/javascript");
    assertThat(script.headers().get("Cache-Control")).contains("immutable");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/../secret.txt",
        "/assets/../../secret.txt",
        "/%2e%2e/secret.txt",
        "/..\\secret.txt",
        "//io/lumeo/secret.txt",
        "/assets/none.js",
        "/.git"
      })
  void otherPathsAreNotServed(String path) {
    assertThat(console.serve(path)).isEmpty();
  }

  @Test
  void aMissingConsoleShowsBuildInstructions() throws IOException {
    try (var nothing = new URLClassLoader(new URL[0], null)) {
      var page = new ConsoleAssetHandler(nothing).serve("/").orElseThrow();

      assertThat(page.status()).isEqualTo(404);
      assertThat(text(page))
          .contains("The console was not built", "packaging/toolchain/setup node");
    }
  }

  @Test
  void filesAreCached() {
    var first = (ApiResponse.BufferedBody) console.serve("/assets/a-1.js").orElseThrow().content();
    var second = (ApiResponse.BufferedBody) console.serve("/assets/a-1.js").orElseThrow().content();
    assertThat(second.bytes()).isSameAs(first.bytes());
  }
}
