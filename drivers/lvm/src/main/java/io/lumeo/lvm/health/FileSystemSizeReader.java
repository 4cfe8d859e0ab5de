package io.lumeo.lvm.health;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.filesystem.FileSystemSuperblock;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.BlkidResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Reads the exact size of file systems, to detect a volume that was extended without its file
/// system. `statfs` is no use: ext4 leaves out its tables and XFS its log.
public final class FileSystemSizeReader {
  private static final Duration DEADLINE = Duration.ofSeconds(20);
  private static final Duration BATCH_DEADLINE = Duration.ofMinutes(1);

  /// With at least this many devices, superblocks are read directly: 200 processes take as long as
  /// the rest of an inventory.
  private static final int DIRECT_READ_THRESHOLD = 16;

  private static final Pattern EXT_BLOCKS = Pattern.compile("(?m)^Block count:\\s+(\\d+)$");
  private static final Pattern EXT_BLOCK_BYTES = Pattern.compile("(?m)^Block size:\\s+(\\d+)$");
  private static final Pattern XFS_DATA =
      Pattern.compile("(?m)^data\\s+=\\s*bsize=(\\d+)\\s+blocks=(\\d+)");

  private FileSystemSizeReader() {}

  /// Whether the file system type is supported.
  public static boolean supports(String type) {
    return isExt(type) || type.equals("xfs");
  }

  private static boolean isExt(String type) {
    return type.matches("ext[234]");
  }

  /// A file system to measure.
  ///
  /// @param path the device, or the mount point of a mounted XFS, whose superblock on the device
  ///   may be old
  public record SizeQuery(String type, String path, boolean isMountPoint) {
    private HostCommand command() {
      return HostCommand.of(Stream.concat(tool().stream(), Stream.of(path)).toList())
          .withTimeout(DEADLINE);
    }

    /// `xfs_info` cannot find a mount point with a tab or line feed in its name, as its table
    /// escapes them; `xfs_spaceman`, which it runs, can.
    private List<String> tool() {
      if (isExt(type)) {
        return List.of("dumpe2fs", "-h");
      }
      return isMountPoint ? List.of("xfs_spaceman", "-c", "info") : List.of("xfs_info");
    }

    private OptionalLong parse(String output) {
      return isExt(type) ? parseExt(output) : parseXfs(output);
    }
  }

  /// Returns the readable sizes in bytes. Queries are batched, since each command costs three
  /// processes and possibly a round trip; those without a result are retried individually.
  ///
  /// @throws StorageException if the host is unreachable or a command times out
  public static Map<SizeQuery, Long> read(HostCommandRunner host, List<SizeQuery> queries)
      throws StorageException {
    var sizes = new HashMap<>(fromSuperblocks(host, queries));
    var byTool =
        queries.stream()
            .distinct()
            .filter(query -> !sizes.containsKey(query))
            .collect(
                Collectors.groupingBy(SizeQuery::tool, LinkedHashMap::new, Collectors.toList()));
    for (var sameTool : byTool.values()) {
      for (var batch : BlkidResult.batches(sameTool)) {
        sizes.putAll(batch.size() > 1 ? readBatch(host, batch) : Map.of());
        for (var query : batch) {
          if (!sizes.containsKey(query)) {
            readSingle(host, query).ifPresent(span -> sizes.put(query, span));
          }
        }
      }
    }
    return sizes;
  }

  private static Map<SizeQuery, Long> fromSuperblocks(
      HostCommandRunner host, List<SizeQuery> queries) throws StorageException {
    var onDevices = queries.stream().filter(query -> !query.isMountPoint()).toList();
    if (onDevices.size() < DIRECT_READ_THRESHOLD) {
      return Map.of();
    }
    var devices = onDevices.stream().map(SizeQuery::path).distinct().toList();
    var superblocks = new HashMap<String, FileSystemSuperblock>();
    for (var batch : BlkidResult.batches(devices)) {
      superblocks.putAll(SuperblockReader.read(host, batch));
    }
    var sizes = new HashMap<SizeQuery, Long>();
    for (var query : onDevices) {
      var superblock = superblocks.get(query.path());
      var span = superblock == null ? OptionalLong.empty() : superblock.sizeBytes(query.type());
      span.ifPresent(bytes -> sizes.put(query, bytes));
    }
    return sizes;
  }

  /// `find` prints each path, then runs the tool on it. The tool's output includes an untrusted
  /// label, so if a path appears twice the whole output is rejected.
  private static Map<SizeQuery, Long> readBatch(HostCommandRunner host, List<SizeQuery> queries)
      throws StorageException {
    var arguments = new ArrayList<>(List.of("find"));
    queries.forEach(query -> arguments.add(query.path()));
    arguments.addAll(List.of("-maxdepth", "0", "-print", "-exec"));
    arguments.addAll(queries.getFirst().tool());
    arguments.addAll(List.of("{}", ";"));
    try {
      // The exit status does not identify which query failed.
      var output = host.run(HostCommand.of(arguments).withTimeout(BATCH_DEADLINE)).stdout();
      var byPath = queries.stream().collect(Collectors.toMap(SizeQuery::path, q -> q, (a, b) -> a));
      return sizes(output, byPath);
    } catch (StorageException.CommandFailed noFind) {
      return Map.of();
    }
  }

  private static Map<SizeQuery, Long> sizes(String output, Map<String, SizeQuery> byPath) {
    var texts = new HashMap<SizeQuery, StringBuilder>();
    var text = new StringBuilder();
    for (var line : output.lines().toList()) {
      var query = byPath.get(line);
      if (query == null) {
        text.append(line).append('\n');
      } else {
        text = new StringBuilder();
        if (texts.put(query, text) != null) {
          return Map.of();
        }
      }
    }
    var sizes = new HashMap<SizeQuery, Long>();
    texts.forEach((query, toolOutput) ->
        query.parse(toolOutput.toString()).ifPresent(span -> sizes.put(query, span)));
    return sizes;
  }

  /// Returns empty if the tool is missing or fails.
  private static OptionalLong readSingle(HostCommandRunner host, SizeQuery query)
      throws StorageException {
    try {
      var result = host.run(query.command());
      return result.succeeded() ? query.parse(result.stdout()) : OptionalLong.empty();
    } catch (StorageException.CommandFailed noSuchTool) {
      return OptionalLong.empty();
    }
  }

  static OptionalLong parseExt(String output) {
    var blocks = EXT_BLOCKS.matcher(output);
    var bytes = EXT_BLOCK_BYTES.matcher(output);
    return blocks.find() && bytes.find()
        ? OptionalLong.of(Long.parseLong(blocks.group(1)) * Long.parseLong(bytes.group(1)))
        : OptionalLong.empty();
  }

  static OptionalLong parseXfs(String output) {
    var data = XFS_DATA.matcher(output);
    return data.find()
        ? OptionalLong.of(Long.parseLong(data.group(1)) * Long.parseLong(data.group(2)))
        : OptionalLong.empty();
  }
}
