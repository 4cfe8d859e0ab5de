package io.lumeo.server;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.LocalDateTime;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/// Merges archives into one that is not compressed, for the commands that only list.
///
/// Each search for a service, or for a class that is not there, opens every archive of the class
/// path, and BoringSSL is unpacked at each start. With seventy archives that is a sixth of a list's
/// time. Its classes get [plain calls][PlainCalls] in place of code that each start would generate.
///
/// The result depends only on the archives, and has the time of the newest: an AOT cache is good
/// only while its class path keeps its sizes and times.
final class MergedArchive {
  private static final String SERVICES = "META-INF/services/";
  private static final String MANIFEST = "Manifest-Version: 1.0\nMulti-Release: true\n\n";
  private static final LocalDateTime ENTRY_TIME = LocalDateTime.of(2000, 1, 1, 0, 0);

  /// Folders, what describes a single archive, and libraries for other systems than Linux.
  private static final Pattern LEFT_OUT =
      Pattern.compile(".*(/|module-info\\.class|/INDEX\\.LIST|\\.dll|\\.dylib)");

  private final Map<String, byte[]> entries = new LinkedHashMap<>();

  private MergedArchive() {
    entries.put(JarFile.MANIFEST_NAME, MANIFEST.getBytes(StandardCharsets.UTF_8));
  }

  /// Writes the archive, in place of one that is there.
  ///
  /// @param arguments the file to write, and the class path that it stands for
  public static void main(String[] arguments) throws IOException {
    merge(Arrays.stream(arguments[1].split(":")).map(Path::of).toList(), Path.of(arguments[0]));
  }

  /// Of entries with one name the first counts, as on a class path; lists of services are joined.
  static void merge(List<Path> jars, Path target) throws IOException {
    var merged = new MergedArchive();
    var newest = FileTime.fromMillis(0);
    for (var jar : jars) {
      merged.add(jar);
      newest = Collections.max(List.of(newest, Files.getLastModifiedTime(jar)));
    }
    var written = Files.createTempFile(target.toAbsolutePath().getParent(), "merged", null);
    try {
      merged.write(written);
      Files.setPosixFilePermissions(written, Files.getPosixFilePermissions(jars.getFirst()));
      Files.setLastModifiedTime(written, newest);
      Files.move(written, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(written);
    }
  }

  private void add(Path jar) throws IOException {
    try (var archive = new ZipFile(jar.toFile())) {
      for (var entry : archive.stream().toList()) {
        var name = entry.getName();
        if (!LEFT_OUT.matcher(name).matches()) {
          var bytes = archive.getInputStream(entry).readAllBytes();
          entries.merge(
              name, bytes, (old, more) -> name.startsWith(SERVICES) ? join(old, more) : old);
        }
      }
    }
  }

  private static byte[] join(byte[] lines, byte[] more) {
    var text =
        new String(lines, StandardCharsets.UTF_8) + "\n" + new String(more, StandardCharsets.UTF_8);
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private void write(Path file) throws IOException {
    try (var archive = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
      for (var each : entries.entrySet()) {
        var isClass = each.getKey().endsWith(".class");
        var bytes = isClass ? PlainCalls.in(each.getValue()) : each.getValue();
        var crc = new CRC32();
        crc.update(bytes);
        var entry = new ZipEntry(each.getKey());
        entry.setMethod(ZipEntry.STORED);
        entry.setSize(bytes.length);
        entry.setCrc(crc.getValue());
        entry.setTimeLocal(ENTRY_TIME);
        archive.putNextEntry(entry);
        archive.write(bytes);
      }
    }
  }
}
