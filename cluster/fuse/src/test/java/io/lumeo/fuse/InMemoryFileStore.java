package io.lumeo.fuse;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.lumeo.cluster.files.EtagCalculator;
import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.ClusterException;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.cluster.protocol.files.FileVersion;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// An in-memory [VersionedFileStore] with the operations that a mount uses. Listings have three
/// entries per page.
final class InMemoryFileStore {
  private static final int PAGE = 3;

  private final TreeMap<String, FileVersion> current = new TreeMap<>();
  private final Map<Long, String> bytes = new HashMap<>();
  private long lastId;

  /// The injected error for every call; a put fails after reading its body.
  volatile @Nullable Code failure;

  /// The injected error for a copy to these paths.
  final Map<String, Code> copyFailures = new HashMap<>();

  /// The ranges of the streams that were read, as `offset+length`.
  final List<String> fetched = new ArrayList<>();

  @SuppressWarnings("unchecked")
  VersionedFileStore store() {
    InvocationHandler calls =
        (_, method, with) -> {
          var body = method.getName().equals("put") ? ((InputStream) with[1]).readAllBytes() : null;
          var code =
              method.getName().equals("copy") && failure == null
                  ? copyFailures.get((String) with[1])
                  : failure;
          if (code != null) {
            throw new ClusterException(code, "the cluster says " + code);
          }
          return switch (method.getName()) {
            case "put" ->
                put(
                    (String) with[0],
                    new String(Objects.requireNonNull(body), ISO_8859_1),
                    (Map<String, String>) with[3],
                    (FilePrecondition) with[4]);
            case "copy" ->
                put(
                    (String) with[1],
                    bytesOf((long) with[0]),
                    (Map<String, String>) with[2],
                    (FilePrecondition) with[3]);
            case "head" -> head((String) with[0]);
            case "delete" -> delete((String) with[0], (FilePrecondition) with[1]);
            case "read" -> read((FileVersion) with[0], (long) with[1], (long) with[2]);
            case "list" -> list((FileListingQuery) with[0]);
            default -> throw new UnsupportedOperationException(method.getName());
          };
        };
    return (VersionedFileStore)
        Proxy.newProxyInstance(
            VersionedFileStore.class.getClassLoader(),
            new Class<?>[] {VersionedFileStore.class},
            calls);
  }

  /// As another machine would.
  void put(String path, String text) throws IOException {
    put(path, text, Map.of(), FilePrecondition.NONE);
  }

  synchronized FileVersion put(
      String path, String text, Map<String, String> metadata, FilePrecondition ifSo)
      throws IOException {
    delete(path, ifSo);
    var etag = EtagCalculator.of(new ByteArrayInputStream(text.getBytes(ISO_8859_1)));
    var file =
        new FileVersion(
            ++lastId,
            path,
            text.length(),
            Instant.EPOCH,
            etag,
            new TreeMap<>(metadata),
            false,
            true);
    current.put(path, file);
    bytes.put(file.id(), text);
    return file;
  }

  /// Changes a version in place, as S3's tagging does.
  synchronized void setMetadata(String path, Map<String, String> metadata) {
    var old = head(path).orElseThrow();
    current.put(
        path,
        new FileVersion(
            old.id(),
            path,
            old.sizeBytes(),
            old.modifiedAt(),
            old.etag(),
            new TreeMap<>(metadata),
            false,
            true));
  }

  synchronized Optional<FileVersion> head(String path) {
    return Optional.ofNullable(current.get(path));
  }

  /// The text of each path.
  synchronized Map<String, String> all() {
    var all = new TreeMap<String, String>();
    current.forEach((path, file) -> all.put(path, bytes.get(file.id())));
    return all;
  }

  private synchronized Optional<FileVersion> delete(String path, FilePrecondition ifSo)
      throws ClusterException {
    var old = current.get(path);
    boolean holds =
        switch (ifSo) {
          case FilePrecondition.None _ -> true;
          case FilePrecondition.Absent _ -> old == null;
          case FilePrecondition.HasEtag(var etag) -> old != null && old.etag().equals(etag);
        };
    if (!holds) {
      throw new ClusterException(Code.STALE, "it has changed");
    }
    if (old != null) {
      current.remove(path);
      bytes.remove(old.id());
    }
    return Optional.empty();
  }

  private synchronized String bytesOf(long id) throws ClusterException {
    return Optional.ofNullable(bytes.get(id)).orElseThrow(() -> FileVersion.notFound(id));
  }

  private InputStream read(FileVersion file, long offset, long length) throws ClusterException {
    return new ByteArrayInputStream(
        bytesOf(file.id()).getBytes(ISO_8859_1), (int) offset, (int) length) {
      @Override
      public synchronized int read(byte[] target, int at, int most) {
        if (pos == offset) {
          fetched.add(offset + "+" + length);
        }
        return super.read(target, at, most);
      }
    };
  }

  private synchronized FileListingPage list(FileListingQuery query) {
    int start = query.prefix().length();
    var names =
        current.keySet().stream()
            .filter(path -> path.startsWith(query.prefix()))
            .map(path -> {
              int slash = query.delimiter().isEmpty() ? -1 : path.indexOf('/', start);
              return slash < 0 ? path : path.substring(0, slash + 1);
            })
            .distinct()
            .filter(name -> name.compareTo(query.after()) > 0)
            .toList();
    var page = names.subList(0, Math.min(names.size(), Math.min(PAGE, query.limit())));
    var files = new ArrayList<FileVersion>();
    var directories = new ArrayList<String>();
    for (var name : page) {
      if (!query.delimiter().isEmpty() && name.indexOf('/', start) >= 0) {
        directories.add(name);
      } else {
        files.add(current.get(name));
      }
    }
    var next =
        page.size() == names.size()
            ? null
            : new FileListingQuery(
                query.scope(), query.prefix(), query.delimiter(), page.getLast(), 0, query.limit());
    return new FileListingPage(files, directories, next, false);
  }
}
