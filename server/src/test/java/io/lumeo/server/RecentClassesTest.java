package io.lumeo.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.zip.ZipFile;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class RecentClassesTest {
  @TempDir Path folder;

  @Test
  void aLibraryOfJava5RunsAsBeforeAndHasStackMaps() throws Exception {
    var jar = folder.resolve("picocli.jar");
    var library =
        Path.of(CommandLine.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    Files.copy(library, jar);
    assertThat(oldest(jar)).as("the library as it comes").isLessThan(ClassFile.JAVA_6_VERSION);

    var time = FileTime.fromMillis(1000);
    Files.setLastModifiedTime(jar, time);

    RecentClasses.rewrite(jar);

    assertThat(Files.getLastModifiedTime(jar))
        .as("or a package's caches are refused")
        .isEqualTo(time);
    assertThat(oldest(jar)).isGreaterThanOrEqualTo(ClassFile.JAVA_6_VERSION);
    var urls = new URL[] {jar.toUri().toURL()};
    try (var loader = new URLClassLoader(urls, ClassLoader.getPlatformClassLoader());
        var archive = new ZipFile(jar.toFile())) {
      for (var entry : archive.stream().toList()) {
        if (isClass(entry.getName()) && !entry.getName().contains("groovy")) {
          var name = entry.getName().replace('/', '.').replaceFirst("\\.class$", "");
          var type = Class.forName(name, true, loader); // which verifies it
          assertThat(type.getClassLoader()).isSameAs(loader);
        }
      }
    }
  }

  @Test
  void oneOfTodayIsLeftAsItIs() throws IOException {
    var jar =
        Files.copy(
            Path.of(Assertions.class.getProtectionDomain().getCodeSource().getLocation().getPath()),
            folder.resolve("recent.jar"));
    var before = Files.readAttributes(jar, BasicFileAttributes.class);

    RecentClasses.rewrite(jar);

    var after = Files.readAttributes(jar, BasicFileAttributes.class);
    assertThat(after.fileKey()).isEqualTo(before.fileKey());
    assertThat(after.lastModifiedTime()).isEqualTo(before.lastModifiedTime());
  }

  private static boolean isClass(String name) {
    return name.endsWith(".class")
        && !name.startsWith("META-INF/")
        && !name.equals("module-info.class");
  }

  private static int oldest(Path jar) throws IOException {
    try (var archive = new ZipFile(jar.toFile())) {
      int oldest = Integer.MAX_VALUE;
      for (var entry : archive.stream().filter(each -> isClass(each.getName())).toList()) {
        var bytes = archive.getInputStream(entry).readAllBytes();
        oldest = Math.min(oldest, ClassFile.of().parse(bytes).majorVersion());
      }
      return oldest;
    }
  }
}
