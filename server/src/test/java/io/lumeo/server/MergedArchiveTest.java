package io.lumeo.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MergedArchiveTest {
  private static final String SERVICE = "META-INF/services/a.Driver";

  @TempDir Path folder;

  @Test
  void itAnswersAsTheClassPathWould() throws IOException {
    var first = jar("first", 1, Map.of(SERVICE, "a.One", "both", "first", "new", "for Java 8"));
    var second =
        jar(
            "second",
            2,
            Map.of(SERVICE, "a.Two", "both", "second", "META-INF/versions/9/new", "for Java 9"));
    var merged = folder.resolve("merged.jar");

    MergedArchive.merge(List.of(first, second), merged);

    try (var jar = new JarFile(merged.toFile(), true, ZipFile.OPEN_READ, Runtime.version())) {
      assertThat(text(jar, SERVICE).lines()).containsExactly("a.One", "a.Two");
      assertThat(text(jar, "both")).isEqualTo("first");
      assertThat(text(jar, "new")).isEqualTo("for Java 9");
    }
  }

  @Test
  void madeAgainItIsTheSameToAnAotCache() throws IOException {
    var jars = List.of(jar("newer", 2000, Map.of("a", "a")), jar("older", 1000, Map.of("b", "b")));
    var once = folder.resolve("once.jar");
    var again = folder.resolve("again.jar");

    MergedArchive.merge(jars, once);
    MergedArchive.merge(jars, again);

    assertThat(again).hasSameBinaryContentAs(once);
    assertThat(Files.getLastModifiedTime(again)).isEqualTo(FileTime.fromMillis(2000));
  }

  @Test
  void aDamagedArchiveLeavesWhatWasThere() throws IOException {
    var damaged = Files.writeString(folder.resolve("damaged.jar"), "no archive");
    var merged = Files.writeString(folder.resolve("merged.jar"), "before");

    assertThatThrownBy(() -> MergedArchive.merge(List.of(damaged), merged))
        .isInstanceOf(IOException.class);

    assertThat(merged).hasContent("before");
  }

  private Path jar(String name, long millis, Map<String, String> entries) throws IOException {
    var jar = folder.resolve(name + ".jar");
    try (var archive = new ZipOutputStream(Files.newOutputStream(jar))) {
      for (var entry : entries.entrySet()) {
        archive.putNextEntry(new ZipEntry(entry.getKey()));
        archive.write(entry.getValue().getBytes(UTF_8));
      }
    }
    return Files.setLastModifiedTime(jar, FileTime.fromMillis(millis));
  }

  private static String text(JarFile jar, String name) throws IOException {
    return new String(jar.getInputStream(jar.getJarEntry(name)).readAllBytes(), UTF_8);
  }
}
