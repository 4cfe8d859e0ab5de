package io.lumeo.configuration;

import io.lumeo.block.StorageException;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.text.EditedText;
import io.lumeo.configuration.syntax.BoundedYamlParser;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;

/// The configuration files on disk: the main file, followed by the files of the adjacent `conf.d`
/// in name order.
public final class ConfigurationDirectory {
  /// The default main file. Every process needs it, and initializing [Configuration] is slow.
  public static final Path DEFAULT_FILE = Path.of("/etc/lumeo/lumeo.yaml");

  private static final String DROP_IN_DIRECTORY = "conf.d";
  private static final int MAX_FILES = 200;
  private static final int MAX_BYTES = 4 * BoundedYamlParser.MAX_CHARACTERS;

  private final Path main;

  /// The directory of a main file.
  public ConfigurationDirectory(Path main) {
    this.main = main.toAbsolutePath();
  }

  /// The main file, absolute.
  Path main() {
    return main;
  }

  /// The main file's name, for messages.
  String mainName() {
    return String.valueOf(main.getFileName());
  }

  /// Whether there is a main file at all.
  boolean exists() {
    return Files.exists(main, LinkOption.NOFOLLOW_LINKS);
  }

  /// Reads the files as they are now.
  ///
  /// @throws IOException if one cannot be read, or is not text
  public List<ConfigSourceFile> read() throws IOException {
    var sources = new ArrayList<ConfigSourceFile>();
    sources.add(read(mainName(), main));
    for (var file : dropInFiles()) {
      sources.add(read(DROP_IN_DIRECTORY + "/" + file.getFileName(), file));
    }
    return List.copyOf(sources);
  }

  /// Replaces the files with `sources`, each atomically and durably. Other files in `conf.d` are
  /// removed.
  ///
  /// @throws IOException if one cannot be written; those before it are then new already
  public void replace(List<ConfigSourceFile> sources) throws IOException {
    for (var source : sources) {
      var file = file(source);
      if (!hasContent(file, source.text())) {
        write(file, source.text());
      }
    }
    for (var file : dropInFiles()) {
      if (sources.stream().noneMatch(source -> file(source).equals(file))) {
        Files.delete(file);
      }
    }
  }

  /// Checks that [#replace] has the permissions it needs, without changing anything.
  ///
  /// @throws StorageException if a directory is not writable
  public void checkReplaceable(List<ConfigSourceFile> sources) throws IOException {
    var changed = new ArrayList<>(dropInFiles());
    for (var source : sources) {
      var file = file(source);
      changed.remove(file);
      if (!hasContent(file, source.text())) {
        changed.add(file);
      }
    }
    for (var file : changed) {
      var directory = (Files.exists(file.resolveSibling("")) ? file : main).resolveSibling("");
      if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
        throw new StorageException.Refused(
            ("no permission to modify %s; nothing was changed; use the command line as a"
                    + " user with write access")
                .formatted(file));
      }
    }
  }

  private Path file(ConfigSourceFile source) {
    var name = source.file();
    if (!name.startsWith(DROP_IN_DIRECTORY + "/")) {
      return main; // under whatever name it had when it was recorded
    }
    var last = name.substring(DROP_IN_DIRECTORY.length() + 1);
    if (last.contains("/") || !last.endsWith(".yaml")) {
      throw new IllegalArgumentException("'%s' is not a configuration file".formatted(name));
    }
    return main.resolveSibling(DROP_IN_DIRECTORY).resolve(last);
  }

  private List<Path> dropInFiles() throws IOException {
    var directory = main.resolveSibling(DROP_IN_DIRECTORY);
    // Files.isDirectory would take an error or a dangling link for a directory without policies.
    if (Files.notExists(directory, LinkOption.NOFOLLOW_LINKS)
        || !Files.readAttributes(directory, BasicFileAttributes.class).isDirectory()) {
      return List.of();
    }
    try (var entries = Files.list(directory)) {
      var files =
          entries
              .filter(file -> isConfigFile(String.valueOf(file.getFileName())))
              .sorted()
              .limit(MAX_FILES + 1)
              .toList();
      if (files.size() > MAX_FILES) {
        throw new IOException("%s has more than %d files".formatted(directory, MAX_FILES));
      }
      return files;
    }
  }

  private static boolean isConfigFile(String name) {
    return name.endsWith(".yaml") && !name.startsWith(".");
  }

  private static ConfigSourceFile read(String name, Path file) throws IOException {
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException(
          "%s does not exist; specify the configuration file with --config".formatted(file));
    }
    if (!Files.isRegularFile(file)) {
      throw new IOException("%s is not a file".formatted(file));
    }
    try (var in = Files.newInputStream(file)) {
      var bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new IOException("%s is larger than %d bytes".formatted(file, MAX_BYTES));
      }
      return new ConfigSourceFile(name, EditedText.decode(file, bytes));
    }
  }

  private static boolean hasContent(Path file, String text) throws IOException {
    if (!Files.isRegularFile(file) || Files.size(file) > MAX_BYTES) {
      return false;
    }
    try {
      return EditedText.read(file).equals(text);
    } catch (IOException e) {
      if (e.getCause() instanceof CharacterCodingException) {
        return false;
      }
      throw e;
    }
  }

  /// A server that runs as another user must still be able to read what root has written.
  private static void copyAccess(Path model, Path file) throws IOException {
    var wanted = Files.readAttributes(model, PosixFileAttributes.class);
    Files.setPosixFilePermissions(file, wanted.permissions());
    try {
      Files.setAttribute(file, "posix:group", wanted.group());
      Files.setOwner(file, wanted.owner());
    } catch (FileSystemException _) {
      // Only root can change a file's owner.
    }
  }

  /// Replaces a file atomically.
  private void write(Path file, String text) throws IOException {
    var next = Files.createTempFile(Files.createDirectories(file.resolveSibling("")), ".", ".new");
    try {
      DurableFiles.write(next, text.getBytes(StandardCharsets.UTF_8));
      var model = Files.exists(file) ? file : main;
      if (Files.exists(model)) {
        copyAccess(model, next);
      }
      DurableFiles.rename(next, file);
    } finally {
      Files.deleteIfExists(next);
    }
  }
}
