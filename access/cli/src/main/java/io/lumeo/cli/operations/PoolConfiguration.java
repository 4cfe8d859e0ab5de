package io.lumeo.cli.operations;

import io.lumeo.block.StorageException;
import io.lumeo.block.TrustedFolder;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.HostSettings.LumeoPool;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The configuration and the state in a pool's folder, which Lumeo uses without being told to.
///
/// A configuration names programs to run and files to write, so only the caller's own or root's is
/// obeyed.
public final class PoolConfiguration {
  /// The main file.
  public static final String FILE = "lumeo.yaml";

  /// The folder of further files.
  public static final String MORE = "conf.d";

  /// The folder of the state and the audit record.
  public static final String STATE = "state";

  private PoolConfiguration() {}

  /// Returns if what there is of them can be opened by its path.
  ///
  /// @throws StorageException.Denied if one is a link, or another user made it or can replace it
  public static void requireOwn(TrustedFolder folder) throws IOException {
    folder.requireOwn();
    for (var name : List.of(FILE, MORE, STATE)) {
      if (folder.has(name)) {
        folder.requireOwn(name);
      }
    }
  }

  /// The folders of the pools that a configuration looks after.
  public static List<Path> pools(Configuration configuration) {
    return configuration.hosts().stream()
        .flatMap(
            host -> host.location() instanceof LumeoPool(var pool) ? Stream.of(pool) : Stream.of())
        .toList();
  }

  /// Rewrites the paths in the main file if its folder was moved or copied: the state, with the
  /// accounts and the record, has come along.
  ///
  /// @param path of `folder`, absolute
  /// @param configuration as it is read from there
  /// @return whether the file was rewritten
  /// @throws StorageException.InvalidArgument if a copy would share a witness of its record with
  ///   the original, which would break the record of both
  public static boolean follow(TrustedFolder folder, Path path, Configuration configuration)
      throws IOException {
    var pools = pools(configuration);
    if (pools.size() != 1 || pools.contains(path)) {
      return false;
    }
    var before = pools.getFirst();
    boolean isCopy = Files.exists(before.resolve(FILE)) && !Files.isSameFile(before, path);
    if (isCopy && recordsOutside(before, configuration)) {
      throw new StorageException.InvalidArgument(
          "%s is a copy of %s and would share its state, record or anchor; write the copy's own folder and places into %s"
              .formatted(path, before, path.resolve(FILE)));
    }
    // What only begins or ends like the old name is something else.
    var text =
        Pattern.compile("(?<=^|[\\s'\"\\[,])" + Pattern.quote(escaped(before)) + "(?=[/'\"\\s]|$)")
            .matcher(Files.readString(path.resolve(FILE)))
            .replaceAll(Matcher.quoteReplacement(escaped(path)));
    var permissions = PosixFilePermissions.toString(folder.check(FILE).permissions());
    folder.write(FILE, text.getBytes(StandardCharsets.UTF_8), permissions);
    return true;
  }

  private static boolean recordsOutside(Path folder, Configuration configuration) {
    var audit = configuration.audit();
    return configuration.database().isPresent()
        || Stream.concat(Stream.of(configuration.state(), audit.file()), audit.anchor().stream())
            .anyMatch(place -> !place.startsWith(folder));
  }

  /// A path as it stands between single quotes in YAML.
  public static String escaped(Path path) {
    return path.toString().replace("'", "''");
  }
}
