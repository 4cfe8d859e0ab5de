package io.lumeo.filesystem;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The entries of one file system type in an fstab(5) file. All other lines are kept as they are.
public record FstabFile(Path file, String type) {

  /// The volumes that this machine mounts at boot.
  public static final FstabFile SYSTEM = new FstabFile(Path.of("/etc/fstab"), "lumeo");

  /// One line of the file, without escapes.
  public record Entry(String source, String target, String type, List<String> options) {
    private static Optional<Entry> parse(String line) {
      var fields =
          Stream.of(new String(line.getBytes(ISO_8859_1), UTF_8).strip().split("[ \t]+"))
              .map(MountTable::unescape)
              .toList();
      return fields.size() < 3 || fields.getFirst().startsWith("#")
          ? Optional.empty()
          : Optional.of(
              new Entry(
                  fields.get(0),
                  fields.get(1).replaceFirst("(?<=.)/+$", ""),
                  fields.get(2),
                  fields.size() > 3 ? List.of(fields.get(3).split(",")) : List.of()));
    }

    private String line() {
      var text =
          Stream.of(source, target, type, String.join(",", options), "0", "0")
              .map(field ->
                  ESCAPED
                      .matcher(field)
                      .replaceAll(it -> "\\\\%03o".formatted((int) it.group().charAt(0))))
              .collect(Collectors.joining(" "));
      return new String(text.getBytes(UTF_8), ISO_8859_1);
    }
  }

  private static final Pattern ESCAPED = Pattern.compile("[\\s\\\\#]");

  /// The entries of this type.
  public List<Entry> entries() throws IOException {
    return all().filter(entry -> entry.type().equals(type)).toList();
  }

  /// Checks that [#put] would not compete with the entry of another file system.
  ///
  /// @throws StorageException.AlreadyExists if one has this mount point
  public void requireAvailable(String target) throws IOException {
    var other =
        all()
            .filter(entry -> entry.target().equals(target) && !entry.type().equals(type))
            .findFirst();
    if (other.isPresent()) {
      throw new StorageException.AlreadyExists(
          "%s already mounts %s at %s; remove that line, or choose another mount point"
              .formatted(file, other.get().source(), target));
    }
  }

  /// Adds an entry, and removes those of this type with the same source or mount point.
  ///
  /// @throws IOException if the file cannot be replaced; it is then unchanged
  public void put(String source, String target, List<String> options) throws IOException {
    requireAvailable(target);
    update(
        entry -> entry.source().equals(source) || entry.target().equals(target),
        List.of(new Entry(source, target, type, options).line()),
        false);
  }

  /// Replaces an entry where it is, because nested mounts depend on the order.
  ///
  /// @throws IOException if the file cannot be replaced; it is then unchanged
  public void replace(Entry old, Entry replacement) throws IOException {
    update(old::equals, List.of(replacement.line()), true);
  }

  /// Removes the entries of this type for a mount point.
  ///
  /// @throws IOException if the file cannot be replaced; it is then unchanged
  public void remove(String target) throws IOException {
    update(entry -> entry.target().equals(target), List.of(), false);
  }

  /// Replaces the file atomically and durably: a machine with half an fstab does not boot.
  private void update(Predicate<Entry> removed, List<String> added, boolean isInPlace)
      throws IOException {
    var real = Files.exists(file) ? file.toRealPath() : file;
    var name = String.valueOf(real.getFileName());
    try (var directory = TrustedDirectory.openParentOf(real);
        var lock = directory.openLock("." + name + ".lock");
        var _ = lock.lock()) {
      var lines = new ArrayList<>(lines());
      Predicate<String> isRemoved =
          line ->
              Entry.parse(line)
                  .filter(entry -> entry.type().equals(type))
                  .filter(removed)
                  .isPresent();
      int first = (int) lines.stream().takeWhile(isRemoved.negate()).count();
      lines.removeIf(isRemoved);
      lines.addAll(isInPlace ? first : lines.size(), added);
      var text = lines.stream().map(line -> line + "\n").collect(Collectors.joining());
      var mode =
          Files.exists(real)
              ? Files.getPosixFilePermissions(real)
              : PosixFilePermissions.fromString(TrustedDirectory.READABLE);
      directory.write(name, text.getBytes(ISO_8859_1), PosixFilePermissions.toString(mode));
      Files.setPosixFilePermissions(real, mode); // regardless of the umask
      directory.flush();
    }
  }

  private Stream<Entry> all() throws IOException {
    return lines().stream().flatMap(line -> Entry.parse(line).stream());
  }

  /// One character per byte, which preserves lines in any encoding.
  private List<String> lines() throws IOException {
    return Files.exists(file) ? Files.readAllLines(file, ISO_8859_1) : List.of();
  }
}
