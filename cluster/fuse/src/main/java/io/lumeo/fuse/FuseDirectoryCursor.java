package io.lumeo.fuse;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.cluster.files.VersionedFileStore;
import io.lumeo.cluster.protocol.files.FileListingPage;
import io.lumeo.cluster.protocol.files.FileListingQuery;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A cursor over an open directory. It holds one page of the listing at a time. Thread-safe.
///
/// Entries that cannot be represented are omitted: empty names, `.`, `..`, names longer than 255
/// bytes, and directories with the same name as a file.
final class FuseDirectoryCursor {
  static final int MAX_NAME_BYTES = 255;

  record Entry(String name, boolean directory) {}

  /// The cluster's sort order.
  private static final Comparator<String> ORDER =
      Comparator.comparing(name -> name.getBytes(UTF_8), Arrays::compareUnsigned);

  private final VersionedFileStore files;
  private final String prefix;
  private final Supplier<Set<String>> beingWritten;

  private final List<Entry> window = new ArrayList<>();
  private long windowStart;
  private @Nullable FileListingQuery next;
  private Set<String> pendingNames = Set.of();

  /// File names that are prefixes of the last name; only these can collide with a later directory.
  private final Deque<String> prefixFiles = new ArrayDeque<>();

  /// Creates a cursor.
  ///
  /// @param beingWritten the names of files in the directory that may not be stored yet
  FuseDirectoryCursor(VersionedFileStore files, String prefix, Supplier<Set<String>> beingWritten) {
    this.files = files;
    this.prefix = prefix;
    this.beingWritten = beingWritten;
    rewind();
  }

  /// Returns up to `maxEntries` entries starting at `index`; empty at the end.
  synchronized List<Entry> read(long index, int maxEntries) throws IOException {
    if (index == 0 || index < windowStart) {
      rewind();
    }
    while (index >= windowStart + window.size() && next != null) {
      var page = files.list(next);
      windowStart += window.size();
      window.clear();
      add(page);
      next = page.next();
    }
    int first = Math.clamp(index - windowStart, 0, window.size());
    return List.copyOf(window.subList(first, Math.min(window.size(), first + maxEntries)));
  }

  private void rewind() {
    next = FileListingQuery.of(FileListingQuery.Scope.CURRENT, prefix, "/");
    pendingNames = beingWritten.get();
    prefixFiles.clear();
    windowStart = 0;
    window.clear();
    window.add(new Entry(".", true));
    window.add(new Entry("..", true));
    pendingNames.forEach(name -> window.add(new Entry(name, false)));
  }

  private void add(FileListingPage page) {
    var paths = new ArrayList<>(page.directories());
    page.files().forEach(file -> paths.add(file.path()));
    paths.stream().map(path -> path.substring(prefix.length())).sorted(ORDER).forEach(this::add);
  }

  private void add(String rest) {
    while (!prefixFiles.isEmpty() && !rest.startsWith(prefixFiles.getLast())) {
      prefixFiles.removeLast();
    }
    boolean directory = rest.endsWith("/");
    var name = directory ? rest.substring(0, rest.length() - 1) : rest;
    if (isValidName(name) && !name.equals(prefixFiles.peekLast()) && !pendingNames.contains(name)) {
      window.add(new Entry(name, directory));
    }
    if (!directory) {
      prefixFiles.addLast(name);
    }
  }

  private static boolean isValidName(String name) {
    return !Set.of("", ".", "..").contains(name) && name.getBytes(UTF_8).length <= MAX_NAME_BYTES;
  }
}
