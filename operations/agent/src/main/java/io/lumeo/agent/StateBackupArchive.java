package io.lumeo.agent;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.DurableFiles;
import io.lumeo.common.Sha256;
import io.lumeo.configuration.ConfigParseResult;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.ConfigurationDirectory;
import io.lumeo.configuration.ConfigurationReader;
import io.lumeo.configuration.SecretReader;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.DigestOutputStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/// Backup and restore of the configuration, state and audit log, as one archive.
///
/// It is a ZIP archive with `configuration/`, `state.db`, `record/` and, last, `SHA256SUMS`, which
/// `sha256sum --check` understands. Pools and volumes are not in it, nor the secrets that the
/// configuration only names. `state.db` is a SQLite file wherever the state is, so that it can come
/// back to another place than it was taken from.
public final class StateBackupArchive {
  private static final String CONFIGURATION = "configuration/";
  private static final String STATE = "state.db";
  private static final String RECORD = "record/";
  private static final String CHECKSUMS = "SHA256SUMS";

  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  private StateBackupArchive() {}

  /// The result of a backup or restore.
  ///
  /// @param putAside where the replaced files were moved
  public record Summary(Path archive, int files, long bytes, List<Path> putAside) {}

  // --- backup

  /// Writes an archive to `target`, which must not be there; readable by its owner alone. An agent
  /// may run meanwhile: what it does from now on may be in the record and not in the state file, as
  /// after a crash.
  ///
  /// @param main the configuration's main file
  /// @param secrets reads the password of a database
  /// @throws IOException if something cannot be read or written; `target` is not there then
  public static Summary backUp(
      Path main, Configuration configuration, SecretReader secrets, Path target)
      throws IOException {
    var directory = target.toAbsolutePath().getParent();
    var copy = Files.createTempDirectory(directory, ".lumeo-state");
    try {
      var checksums = new TreeMap<String, String>();
      DurableFiles.create(
          target,
          TrustedDirectory.PRIVATE,
          out -> write(main, configuration, secrets, copy.resolve(STATE), out, checksums));
      return new Summary(target, checksums.size(), Files.size(target), List.of());
    } finally {
      DurableFiles.deleteRecursively(copy);
    }
  }

  /// @param whole where to keep a copy of the database meanwhile
  /// @param checksums receives that of each entry
  private static void write(
      Path main,
      Configuration configuration,
      SecretReader secrets,
      Path whole,
      OutputStream zip,
      Map<String, String> checksums)
      throws IOException {
    try (var archive = new ZipOutputStream(new BufferedOutputStream(zip))) {
      for (var source : new ConfigurationDirectory(main).read()) {
        var name =
            source.file().startsWith("conf.d/")
                ? CONFIGURATION + source.file()
                : CONFIGURATION + "lumeo.yaml";
        add(
            archive,
            checksums,
            name,
            out -> out.write(source.text().getBytes(StandardCharsets.UTF_8)));
      }
      var state = configuration.stateLocation(secrets);
      if (StateDatabase.exists(state)) {

        try (var database = StateDatabase.openShared(state)) {
          database.copyTo(whole);
        }
        add(archive, checksums, STATE, out -> Files.copy(whole, out));
      }
      for (var file : Agent.locationOf(configuration).files()) {
        add(archive, checksums, RECORD + file.getFileName(), out -> Files.copy(file, out));
      }
      archive.putNextEntry(new ZipEntry(CHECKSUMS));
      for (var checksum : checksums.entrySet()) {
        archive.write(
            "%s  %s\n"
                .formatted(checksum.getValue(), checksum.getKey())
                .getBytes(StandardCharsets.UTF_8));
      }
      archive.closeEntry();
    }
  }

  private static void add(
      ZipOutputStream archive,
      Map<String, String> checksums,
      String name,
      DurableFiles.Content content)
      throws IOException {
    archive.putNextEntry(new ZipEntry(name));
    var digest = Sha256.newDigest();
    content.writeTo(new DigestOutputStream(archive, digest));
    archive.closeEntry();
    checksums.put(name, HexFormat.of().formatHex(digest.digest()));
  }

  // --- restore

  /// An archive whose checksums were verified.
  ///
  /// @param configuration what its configuration says: where the rest goes
  /// @param sources its configuration's files, if they are to be brought back
  public record VerifiedArchive(
      Path archive,
      Configuration configuration,
      List<ConfigSourceFile> sources,
      List<String> entries) {

    /// Returns a copy without the archived configuration; `other` determines the restore locations.
    public VerifiedArchive into(Configuration other) {
      return new VerifiedArchive(
          archive,
          other,
          List.of(),
          entries.stream().filter(entry -> !entry.startsWith(CONFIGURATION)).toList());
    }
  }

  /// Verifies all checksums of an archive without changing anything.
  ///
  /// @throws IOException if the file is damaged or is not a state archive
  public static VerifiedArchive verify(Path archive) throws IOException {
    try (var zip = new ZipFile(archive.toFile())) {
      var checksums = checksums(archive, zip);
      var sources = new ArrayList<ConfigSourceFile>();
      for (var checksum : checksums.entrySet()) {
        var name = checksum.getKey();
        var digest = Sha256.newDigest();
        try (var content = open(archive, zip, name)) {
          var out = new DigestOutputStream(OutputStream.nullOutputStream(), digest);
          if (name.startsWith(CONFIGURATION)) {
            var bytes = content.readAllBytes();
            out.write(bytes);
            sources.add(
                new ConfigSourceFile(
                    name.substring(CONFIGURATION.length()),
                    new String(bytes, StandardCharsets.UTF_8)));
          } else {
            content.transferTo(out);
          }
        }
        if (!HexFormat.of().formatHex(digest.digest()).equals(checksum.getValue())) {
          throw new IOException(
              "checksum mismatch for %s in %s; use another archive".formatted(name, archive));
        }
      }
      return new VerifiedArchive(
          archive, read(archive, sources), List.copyOf(sources), List.copyOf(checksums.keySet()));
    } catch (ZipException e) {
      throw new IOException("%s is not a state archive: %s".formatted(archive, e.getMessage()), e);
    }
  }

  private static Map<String, String> checksums(Path archive, ZipFile zip) throws IOException {
    var checksums = new LinkedHashMap<String, String>();
    try (var lines =
        new BufferedReader(
            new InputStreamReader(open(archive, zip, CHECKSUMS), StandardCharsets.UTF_8))) {
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        var parts = line.split("  ", 2);
        if (parts.length != 2 || !isValidEntryName(parts[1])) {
          throw new IOException("%s contains the unexpected entry '%s'".formatted(archive, line));
        }
        checksums.put(parts[1], parts[0]);
      }
    }
    return checksums;
  }

  /// Rejects names that would escape the target directories.
  private static boolean isValidEntryName(String name) {
    return name.equals(STATE)
        || (name.matches(RECORD + "[^/]+") && !name.endsWith("/.."))
        || name.matches(CONFIGURATION + "(conf\\.d/)?[^/]+\\.yaml");
  }

  private static InputStream open(Path archive, ZipFile zip, String name) throws IOException {
    var entry = zip.getEntry(name);
    if (entry == null) {
      throw new IOException(
          "file %s has no %s entry: it is incomplete or not a state archive"
              .formatted(archive, name));
    }
    return zip.getInputStream(entry);
  }

  private static Configuration read(Path archive, List<ConfigSourceFile> sources)
      throws IOException {
    var ordered = new ArrayList<>(sources);
    ordered.sort((a, b) -> Boolean.compare(a.file().contains("/"), b.file().contains("/")));
    return switch (new ConfigurationReader().read(ordered)) {
      case ConfigParseResult.Valid(var configuration) -> configuration;
      case ConfigParseResult.Invalid(var errors) ->
          throw new IOException(
              "the configuration in %s cannot be used: %s".formatted(archive, errors.getFirst()));
    };
  }

  /// Restores the configuration to `main`, and the rest to the configured locations. Existing files
  /// are moved aside; an existing database is saved as a file in the state directory. The state
  /// must not be in use.
  ///
  /// @param secrets reads the password of a database
  /// @throws io.lumeo.state.StateDatabaseException if an agent or a server runs on the state
  public static Summary restore(
      VerifiedArchive checked, Path main, SecretReader secrets, Instant now) throws IOException {
    var configuration = checked.configuration();
    var suffix = ".replaced-" + STAMP.format(now);
    var aside = new ArrayList<Path>();
    long bytes = 0;
    try (var zip = new ZipFile(checked.archive().toFile())) {
      var copy = configuration.state().resolve(STATE + ".restored-" + STAMP.format(now));
      if (checked.entries().contains(STATE)) {
        bytes += extract(checked.archive(), zip, STATE, copy);
      } else {
        Files.createDirectories(configuration.state());
        StateDatabase.open(copy).close(); // nothing was remembered then
      }
      restoreDatabase(configuration.stateLocation(secrets), copy, suffix, aside);
      // A server that waits for its state must not open it before the audit log matches.
      try (var _ = StateDatabase.open(configuration.stateLocation(secrets))) {
        for (var file : Agent.locationOf(configuration).files()) {
          putAside(file, suffix, aside);
        }
        if (configuration.audit().anchor().isPresent()) {
          putAside(
              configuration.audit().anchor().get(), suffix, aside); // it knows of later records
        }
        for (var name : checked.entries()) {
          if (name.startsWith(RECORD)) {
            var file = configuration.audit().file().resolveSibling(name.substring(RECORD.length()));
            bytes += extract(checked.archive(), zip, name, file);
          }
        }
      }
    }
    if (!checked.sources().isEmpty()) {
      if (Files.exists(main)) {
        var old = main.resolveSibling(main.getFileName() + suffix);
        DurableFiles.sync(Files.copy(main, old, StandardCopyOption.COPY_ATTRIBUTES));
        aside.add(old);
      }
      new ConfigurationDirectory(main).replace(checked.sources());
    }
    return new Summary(checked.archive(), checked.entries().size(), bytes, List.copyOf(aside));
  }

  private static void restoreDatabase(
      StateDatabaseLocation state, Path copy, String suffix, List<Path> aside) throws IOException {
    var old = copy.resolveSibling(STATE + suffix);
    try {
      if (StateDatabase.restore(state, copy, old)) {
        aside.add(old);
      }
    } finally {
      Files.deleteIfExists(copy);
    }
  }

  private static void putAside(Path file, String suffix, List<Path> aside) throws IOException {
    if (Files.exists(file)) {
      aside.add(Files.move(file, file.resolveSibling(file.getFileName() + suffix)));
      DurableFiles.syncParentDirectory(file);
    }
  }

  private static long extract(Path archive, ZipFile zip, String name, Path file)
      throws IOException {
    Files.createDirectories(file.toAbsolutePath().getParent());
    try (var content = open(archive, zip, name)) {
      DurableFiles.create(file, TrustedDirectory.PRIVATE, content::transferTo);
    }
    return Files.size(file);
  }
}
