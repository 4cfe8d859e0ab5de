package io.lumeo.copies.objects;

import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The private directory for this user's caches. Thread-safe.
///
/// @param candidates in order of preference
public record CacheDirectory(List<Path> candidates) {
  /// No directory: nothing is kept between runs.
  public static final CacheDirectory NONE = new CacheDirectory(List.of());

  private static final String SUFFIX = ".db";
  private static final Pattern FILE =
      Pattern.compile("[0-9a-f]+-[-0-9a-f]{36}[.]db(-wal|-shm|-journal)?");
  private static final Duration UNUSED = Duration.ofDays(60);

  /// Follows systemd and the XDG specification. After `sudo -E`, the variables name another user's
  /// directories, so the account's own home comes last.
  static CacheDirectory of(Function<String, Optional<String>> environment) {
    return of(environment, "repositories");
  }

  /// Returns the subdirectory for another kind of cached files.
  public static CacheDirectory of(Function<String, Optional<String>> environment, String kind) {
    Function<String, Optional<Path>> variable =
        name -> environment.apply(name).filter(value -> !value.isEmpty()).map(Path::of);
    var chosen = variable.apply("LUMEO_CACHE_DIR");
    var candidates =
        chosen.isPresent()
            ? Stream.of(chosen)
            : Stream.of(
                variable.apply("CACHE_DIRECTORY"),
                variable.apply("XDG_CACHE_HOME").map(cache -> cache.resolve("lumeo")),
                variable.apply("HOME").map(home -> home.resolve(".cache/lumeo")),
                variable
                    .apply("HOME")
                    .map(_ -> Path.of(System.getProperty("user.home"), ".cache/lumeo"))
                    .filter(Path::isAbsolute));
    return new CacheDirectory(
        candidates
            .flatMap(Optional::stream)
            .map(path -> path.toAbsolutePath().resolve(kind))
            .toList());
  }

  /// Creates the directory; empty if no candidate is usable.
  public Optional<Path> create() {
    for (var directory : candidates) {
      try {
        createPrivate(directory);
        return Optional.of(directory);
      } catch (IOException e) {
        logUnusable(directory, e);
      }
    }
    return Optional.empty();
  }

  /// Finds or creates a database file, and deletes those that have long been unused.
  ///
  /// @param name in hexadecimal
  /// @param replace whether to start with an empty file. It gets a new name, so that it shares no
  ///   log with a process that still has the old one open
  /// @return empty if no directory is usable
  public Optional<Path> database(String name, boolean replace) {
    for (var directory : candidates) {
      try {
        createPrivate(directory);
        return Optional.of(database(directory, name, replace));
      } catch (IOException | DirectoryIteratorException e) {
        logUnusable(directory, e);
      }
    }
    return Optional.empty();
  }

  private static void logUnusable(Path directory, Exception reason) {
    System.getLogger(CacheDirectory.class.getName())
        .log(System.Logger.Level.DEBUG, "cannot keep a cache in " + directory, reason);
  }

  private static Path database(Path directory, String name, boolean replace) throws IOException {
    var now = Instant.now();
    var found = new TreeSet<Path>();
    try (var files =
        Files.newDirectoryStream(
            directory, file -> FILE.matcher(String.valueOf(file.getFileName())).matches())) {
      for (var file : files) {
        boolean isOwn = String.valueOf(file.getFileName()).startsWith(name + "-");
        if (isOwn && !replace && file.toString().endsWith(SUFFIX)) {
          found.add(file);
        } else if (isOwn ? replace : isUnused(file, now)) {
          Files.deleteIfExists(file);
        }
      }
    }
    return found.isEmpty()
        ? Files.createFile(
            directory.resolve(name + "-" + UUID.randomUUID() + SUFFIX),
            PosixFilePermissions.asFileAttribute(
                PosixFilePermissions.fromString(TrustedDirectory.PRIVATE)))
        : touch(found.first(), now);
  }

  /// [Files#setLastModifiedTime] may open the file, and closing it would release the locks of this
  /// process's connections.
  private static Path touch(Path file, Instant now) throws IOException {
    if (!file.toFile().setLastModified(now.toEpochMilli())) {
      throw new AccessDeniedException(file.toString());
    }
    return file;
  }

  private static boolean isUnused(Path file, Instant now) throws IOException {
    try {
      return Files.getLastModifiedTime(file).toInstant().plus(UNUSED).isBefore(now);
    } catch (NoSuchFileException _) {
      return false; // a log disappears with its last connection
    }
  }

  private static void createPrivate(Path directory) throws IOException {
    var permissions = PosixFilePermissions.fromString("rwx------");
    var path = Objects.requireNonNull(directory.getRoot());
    for (var name : directory) {
      path = path.resolve(name);
      if (!Files.isDirectory(path)) {
        Files.createDirectories(path, PosixFilePermissions.asFileAttribute(permissions));
      }
      if (!TrustedDirectory.isOwnedByCallerOrRoot(path)
          || !TrustedDirectory.isOwnedByCallerOrRoot(path, LinkOption.NOFOLLOW_LINKS)) {
        throw new AccessDeniedException(path.toString(), null, "it belongs to another user");
      }
    }
    Files.setPosixFilePermissions(directory, permissions);
  }
}
