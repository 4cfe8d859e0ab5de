package io.lumeo.fuse;

import static io.lumeo.block.linux.FuseOpcode.BATCH_FORGET;
import static io.lumeo.block.linux.FuseOpcode.CREATE;
import static io.lumeo.block.linux.FuseOpcode.FLUSH;
import static io.lumeo.block.linux.FuseOpcode.FORGET;
import static io.lumeo.block.linux.FuseOpcode.FSYNC;
import static io.lumeo.block.linux.FuseOpcode.GETATTR;
import static io.lumeo.block.linux.FuseOpcode.LOOKUP;
import static io.lumeo.block.linux.FuseOpcode.MKDIR;
import static io.lumeo.block.linux.FuseOpcode.OPEN;
import static io.lumeo.block.linux.FuseOpcode.RELEASE;
import static io.lumeo.block.linux.FuseOpcode.RENAME;
import static io.lumeo.block.linux.FuseOpcode.RENAME2;
import static io.lumeo.block.linux.FuseOpcode.RMDIR;
import static io.lumeo.block.linux.FuseOpcode.UNLINK;
import static io.lumeo.fuse.FakeKernel.O_APPEND;
import static io.lumeo.fuse.FakeKernel.O_EXCL;
import static io.lumeo.fuse.FakeKernel.O_TRUNC;
import static io.lumeo.fuse.FakeKernel.O_WRONLY;
import static io.lumeo.fuse.InodeTable.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.linux.Errno;
import io.lumeo.block.linux.FuseOpcode;
import io.lumeo.cluster.protocol.ClusterException.Code;
import io.lumeo.cluster.protocol.files.FilePrecondition;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests the handling of FUSE requests, including those that a real kernel sends only in a race.
class FuseRequestHandlerTest {
  private final InMemoryFileStore files = new InMemoryFileStore();
  private final FakeKernel kernel = new FakeKernel(files.store(), "");

  @AfterEach
  void end() {
    kernel.close();
  }

  @Test
  void aFileIsStoredAtItsLastCloseAndNotBefore() throws IOException {
    files.put("f", "old");
    var file = kernel.open("f", O_WRONLY | O_TRUNC);
    kernel.stillOpen = true;
    kernel.send(FLUSH, file);
    kernel.write(file, 0, "ne");
    kernel.send(FLUSH, file);
    kernel.write(file, 2, "w");
    assertThat(files.all()).isEqualTo(Map.of("f", "old"));

    kernel.stillOpen = false;
    kernel.send(FLUSH, file);
    assertThat(files.all()).isEqualTo(Map.of("f", "new"));
  }

  @Test
  void closingAnInheritedDescriptorHasNoEffect() throws IOException {
    var file = kernel.create("f", 0);
    kernel.write(file, 0, "text");
    kernel.thread = 2;
    kernel.send(FLUSH, file);
    kernel.killed = true;
    kernel.send(FLUSH, file);
    assertThat(files.all()).isEmpty();

    kernel.send(RELEASE, file);
    assertThat(files.all()).isEqualTo(Map.of("f", "text"));
  }

  /// Another client changes the tags at any time, also while the file is open.
  @SeededTest
  void everyEditKeepsHeadersMetadataAndTags(Random random) throws IOException {
    var kept =
        new TreeMap<>(Map.of("content-type", "text/csv", "owner", "李", "x-amz-meta-expires", "no"));
    var ofOneVersion =
        Map.of(
            "x-amz-checksum-crc32",
            "c",
            "x-amz-mp-parts",
            "1*3",
            "x-amz-null",
            "0",
            "md5chksum",
            "m",
            "x-amz-object-lock-legal-hold",
            "ON");
    var name = "f";
    files.put(name, "old");
    for (int step = 0; step < 50; step++) {
      var file = kernel.open(name, O_WRONLY | (random.nextBoolean() ? O_TRUNC : 0));
      switch (random.nextInt(4)) {
        case 0 -> kernel.write(file, 0, "more", O_APPEND);
        case 1 -> kernel.truncate(file, 0);
        case 2 -> kernel.truncate(file, 1000L * (step + 1));
        default -> {}
      }
      kept.put("x-amz-tag-step", Integer.toString(step));
      var all = new TreeMap<>(kept);
      all.putAll(ofOneVersion);
      files.setMetadata(name, all);
      long unedited = files.head(name).orElseThrow().id();
      kernel.send(FLUSH, file);
      boolean edited = files.head(name).orElseThrow().id() != unedited;
      if (random.nextBoolean()) {
        kernel.setModeAndTime(file.node(), 0600, step, 0);
      }
      if (random.nextBoolean()) {
        kernel.call(FuseOpcode.RENAME, ROOT, ROOT, name, "f" + step);
        name = "f" + step;
      }
      kernel.send(RELEASE, file);

      assertThat(metadataWithoutModeAndTime(name)).isEqualTo(edited ? kept : all);
    }
  }

  @Test
  void aRenamedDirectoryKeepsItsFilesMetadataAndWriters() throws IOException {
    var metadata = Map.of("content-type", "text/csv", "x-amz-tag-t", "1");
    var names = List.of("", "a", "b", "sub/c", "sub/d");
    for (var name : names) {
      files.put("old/" + name, name, metadata, FilePrecondition.NONE);
    }
    files.put("older", "stays");
    files.put("full/file", "stays");
    long directory = kernel.lookUp("old");
    long sub = kernel.call(FuseOpcode.LOOKUP, directory, "sub").getLong();
    var created = kernel.call(FuseOpcode.CREATE, sub, O_WRONLY, 0644, 0L, "open");
    var open = new FakeKernel.Open(created.getLong(0), created.getLong(128));
    kernel.write(open, 0, "before");

    fails(Errno.ENOTEMPTY, () -> kernel.call(FuseOpcode.RENAME, ROOT, ROOT, "old", "full"));
    kernel.call(FuseOpcode.RENAME, ROOT, ROOT, "old", "new");
    kernel.write(open, 6, ", after");
    kernel.send(FLUSH, open);

    assertThat(files.all())
        .containsOnlyKeys(
            "new/",
            "new/a",
            "new/b",
            "new/sub/c",
            "new/sub/d",
            "new/sub/open",
            "older",
            "full/file")
        .containsEntry("new/sub/open", "before, after");
    assertThat(names)
        .allSatisfy(
            name -> assertThat(metadataWithoutModeAndTime("new/" + name)).isEqualTo(metadata));
    assertThat(kernel.lookUp("new")).isEqualTo(directory);
    assertThat(kernel.call(FuseOpcode.LOOKUP, sub, "open").getLong()).isEqualTo(open.node());
  }

  @Test
  void aDirectoryRenameThatFailsIsUndone() throws IOException {
    for (var path : List.of("old/a", "old/b", "old/sub/c")) {
      files.put(path, path);
    }
    var before = files.all();
    long file = kernel.call(FuseOpcode.LOOKUP, kernel.lookUp("old"), "b").getLong();
    files.copyFailures.put("new/sub/c", Code.NO_SPACE);

    fails(Errno.ENOSPC, () -> kernel.call(FuseOpcode.RENAME, ROOT, ROOT, "old", "new"));

    assertThat(files.all()).isEqualTo(before);
    assertThat(kernel.call(FuseOpcode.LOOKUP, kernel.lookUp("old"), "b").getLong()).isEqualTo(file);
  }

  @Test
  void aReplacedFileIsLookedUpAgainBeforeItIsRenamed() throws IOException {
    files.put("f", "old");
    var _ = kernel.lookUp("f");
    files.put("f", "theirs");

    fails(Errno.ESTALE, () -> kernel.call(FuseOpcode.RENAME, ROOT, ROOT, "f", "g"));
    var _ = kernel.lookUp("f");
    kernel.call(FuseOpcode.RENAME, ROOT, ROOT, "f", "g");

    assertThat(files.all()).isEqualTo(Map.of("g", "theirs"));
  }

  @Test
  void aDirectoryIsNotMovedIfAPathWouldBeTooLong() throws IOException {
    files.put("d/a", "");
    files.put("d/" + "long/".repeat(200), "");
    var before = files.all();
    var _ = kernel.lookUp("d");

    fails(
        Errno.ENAMETOOLONG, () -> kernel.call(FuseOpcode.RENAME, ROOT, ROOT, "d", "e".repeat(50)));

    assertThat(files.all()).isEqualTo(before);
  }

  private Map<String, String> metadataWithoutModeAndTime(String path) {
    var metadata = new TreeMap<>(files.head(path).orElseThrow().metadata());
    metadata.keySet().removeAll(List.of("mode", "mtime"));
    return metadata;
  }

  @Test
  void aKilledWriterLeavesTheOldFile() throws IOException {
    files.put("f", "old");
    var file = kernel.open("f", O_WRONLY | O_TRUNC);
    kernel.write(file, 0, "half");
    kernel.killed = true;
    fails(Errno.EIO, () -> kernel.send(FLUSH, file));
    kernel.send(RELEASE, file);

    assertThat(kernel.read(kernel.open("f", 0), 0, 9)).isEqualTo("old");
  }

  @Test
  void closeReportsAFullCluster() throws IOException {
    var file = kernel.create("f\u001b", 0);
    kernel.write(file, 0, "text");
    files.failure = Code.NO_SPACE;
    fails(Errno.ENOSPC, () -> kernel.send(FLUSH, file));
    files.failure = null;
    fails(Errno.ENOSPC, () -> kernel.write(file, 4, "more"));
    kernel.send(RELEASE, file);

    assertThat(files.all()).isEmpty();
    assertThat(kernel.warnings).containsExactly("/f?: the cluster says NO_SPACE");
  }

  @Test
  void aFileThatLacksARefusedWriteIsNotStored() throws IOException {
    var file = kernel.create("f", 0);
    kernel.write(file, 0, "....body");
    fails(Errno.EOPNOTSUPP, () -> kernel.write(file, 0, "head"));
    fails(Errno.EOPNOTSUPP, () -> kernel.send(FLUSH, file));
    kernel.send(RELEASE, file);

    assertThat(files.all()).isEmpty();
  }

  @Test
  void holesAreZerosAndBounded() throws IOException {
    var file = kernel.create("f", 0);
    kernel.truncate(file, 5);
    kernel.write(file, 0, "a");
    kernel.write(file, 3, "b");
    kernel.send(FLUSH, file);
    fails(Errno.EFBIG, () -> kernel.truncate(file, 6 + PendingFileWrite.MAX_HOLE_BYTES));

    assertThat(files.all()).isEqualTo(Map.of("f", "a\0\0b\0"));
  }

  @Test
  void writingContinuesAfterFsyncUnlessTheFileWasReplaced() throws IOException {
    var file = kernel.create("f", 0);
    kernel.write(file, 0, "a");
    kernel.send(FSYNC, file);
    assertThat(files.all()).isEqualTo(Map.of("f", "a"));
    kernel.write(file, 99, "b", O_APPEND);
    kernel.send(FSYNC, file);
    assertThat(files.all()).isEqualTo(Map.of("f", "ab"));

    kernel.write(file, 2, "c");
    files.put("f", "theirs");
    fails(Errno.ESTALE, () -> kernel.send(FLUSH, file));
    assertThat(files.all()).isEqualTo(Map.of("f", "theirs"));
  }

  @Test
  void fsyncThroughAnotherDescriptorStoresTheFileToo() throws IOException {
    kernel.write(kernel.create("f", 0), 0, "a");

    kernel.send(FSYNC, kernel.open("f", O_WRONLY));

    assertThat(files.all()).isEqualTo(Map.of("f", "a"));
  }

  @Test
  void anExclusiveFileDoesNotReplaceThatOfAQuickerMachine() throws IOException {
    var file = kernel.create("f", O_EXCL);
    files.put("f", "theirs");

    fails(Errno.EEXIST, () -> kernel.send(FLUSH, file));
    assertThat(files.all()).isEqualTo(Map.of("f", "theirs"));
  }

  @Test
  void aSecondWriterIsRefusedAndDoesNotHarmTheFirst() throws IOException {
    var first = kernel.create("f", 0);
    kernel.write(first, 0, "first");
    fails(Errno.EBUSY, () -> kernel.open("f", O_WRONLY | O_TRUNC));
    var second = kernel.open("f", O_WRONLY);
    kernel.send(FLUSH, second);
    assertThat(files.all()).isEmpty();
    fails(Errno.EBUSY, () -> kernel.write(second, 5, "second"));

    kernel.send(FLUSH, first);
    assertThat(files.all()).isEqualTo(Map.of("f", "first"));
  }

  @Test
  void fileDeletedDuringWriteStaysDeleted() throws IOException {
    var file = kernel.create("f", 0);
    kernel.write(file, 0, "text");
    kernel.call(UNLINK, ROOT, "f");
    kernel.send(RELEASE, file);

    assertThat(files.all()).isEmpty();
  }

  @Test
  void concurrentUploadsAreLimited() throws IOException {
    var first = kernel.create("first", 0);
    kernel.write(first, 0, "x");
    for (int i = 1; i < FuseStreamingUploader.MAX_CONCURRENT_UPLOADS; i++) {
      kernel.write(kernel.create("f" + i, 0), 0, "x");
    }
    fails(Errno.ENFILE, () -> kernel.write(kernel.create("refused", 0), 0, "x"));
    kernel.send(FLUSH, first);
    kernel.write(kernel.create("taken", 0), 0, "x");

    kernel.close();
    assertThat(files.all()).containsOnlyKeys("first");
  }

  @Test
  void aRenameKeepsModeTimeAndMetadataAndReplacesOnlyIfItMay() throws IOException {
    files.put("from", "new", Map.of("owner", "ann"), FilePrecondition.NONE);
    files.put("to", "old");
    fails(Errno.EPERM, () -> kernel.setModeAndTime(kernel.lookUp("from"), 04750, -5, 7));
    kernel.setModeAndTime(kernel.lookUp("from"), 01750, -5, 7);
    fails(Errno.EEXIST, () -> kernel.call(RENAME2, ROOT, ROOT, 1, 0, "from", "to"));
    kernel.call(RENAME, ROOT, ROOT, "from", "to");

    assertThat(files.all()).isEqualTo(Map.of("to", "new"));
    assertThat(files.head("to").orElseThrow().metadata()).containsEntry("owner", "ann");
    assertThat(kernel.modeAndTime(kernel.lookUp("to"))).isEqualTo("101750 -5 7");
  }

  @Test
  void untrustedMetadataIsSanitized() throws IOException {
    files.put(
        "f",
        "",
        Map.of("mode", "46755", "mtime", "1e999999999", "uid", "4294967295", "gid", "-1"),
        FilePrecondition.NONE);

    assertThat(kernel.modeAndTime(kernel.lookUp("f"))).isEqualTo("100755 0 0");
    assertThat(kernel.attributes(kernel.lookUp("f"))).containsExactly(0755, 0, 0, 0, 0);
  }

  @SeededTest(seeds = 10)
  void everyAttributeThatIsAcceptedIsSeenByTheNextMount(Random random) throws IOException {
    int[] flags = {1, 2, 4, 16, 32};
    files.put("file", "text");
    files.put("directory/file", "");
    for (var name : List.of("", "file", "directory", "new")) {
      var writer = name.equals("new") ? kernel.create(name, 0) : null;
      long node = name.isEmpty() ? ROOT : writer != null ? writer.node() : kernel.lookUp(name);
      var expected = new int[flags.length];
      for (int step = 0; step < 10; step++) {
        var values = random.ints(flags.length).toArray();
        values[0] &= name.equals("file") || writer != null ? 01777 : 07777;
        int valid = 0;
        for (int i = 0; i < flags.length; i++) {
          if (step == 0 || random.nextBoolean()) {
            valid |= flags[i];
            expected[i] = values[i];
          }
        }
        kernel.setAttributes(node, valid, values);
        assertThat(kernel.attributes(node)).isEqualTo(expected);
      }
      if (writer != null) {
        kernel.send(FLUSH, writer);
      }

      try (var next = new FakeKernel(files.store(), "")) {
        next.session.loadRoot();
        assertThat(next.attributes(name.isEmpty() ? ROOT : next.lookUp(name)))
            .as(name)
            .isEqualTo(expected);
      }
    }
  }

  @Test
  void aFileThatAnotherMachineReplacesIsAnotherNode() throws IOException {
    files.put("f", "old");
    var old = kernel.open("f", 0);
    files.put("f", "newer");

    fails(Errno.ESTALE, () -> kernel.call(OPEN, old.node(), 0, 0));
    var newer = kernel.open("f", 0);
    assertThat(newer.node()).isNotEqualTo(old.node());
    assertThat(kernel.read(newer, 0, 9)).isEqualTo("newer");
    fails(Errno.ESTALE, () -> kernel.read(old, 0, 9));
  }

  @Test
  void onlyReadsThatFollowOneAnotherFetchAhead() throws IOException {
    files.put("f", "0123456789");
    var file = kernel.open("f", 0);
    var read = new ArrayList<String>();
    for (int offset : new int[] {7, 0, 2, 4, 6, 8, 10}) {
      read.add(kernel.read(file, offset, 2));
    }

    assertThat(read).containsExactly("78", "01", "23", "45", "67", "89", "");
    assertThat(files.fetched).containsExactly("7+2", "0+2", "2+8");
  }

  @Test
  void unreachableClusterNeverYieldsEnoent() throws IOException {
    files.put("f", "text");
    long node = kernel.lookUp("f");
    files.failure = Code.UNREACHABLE;
    fails(Errno.EIO, () -> kernel.lookUp("f"));
    fails(Errno.EIO, kernel::list);

    files.failure = null;
    assertThat(kernel.lookUp("f")).isEqualTo(node);
  }

  @Test
  void listingIsPagedAndOmitsInvalidNames() throws IOException {
    var paths = "p/ p/. p/../x p//x p/a p/a-1 p/a-2 p/a.d/x p/a/hidden p/b/x p/b/y p/w q";
    for (var path : paths.split(" ", -1)) {
      files.put(path, "");
    }
    files.put("p/" + "n".repeat(256), "");
    try (var below = new FakeKernel(files.store(), "p/")) {
      below.open("w", O_WRONLY | O_TRUNC);
      below.create("new", 0);

      assertThat(below.list())
          .containsExactlyInAnyOrder("./", "../", "a", "a-1", "a-2", "a.d/", "b/", "new", "w");
    }
  }

  @Test
  void namesThatCannotBePathsAreRefused() {
    fails(Errno.EILSEQ, () -> kernel.call(LOOKUP, ROOT, (Object) new byte[] {-1, 0}));
    try (var deep = new FakeKernel(files.store(), "d/".repeat(511))) {
      fails(Errno.ENAMETOOLONG, () -> deep.create("abc", 0));
      fails(Errno.ENAMETOOLONG, () -> deep.call(MKDIR, ROOT, 0755, 0, "ab"));
    }
  }

  @Test
  void aDirectoryOutlastsItsLastFileAndIsRemovedOnlyWhenEmpty() throws IOException {
    files.put("d/f", "text");
    long directory = kernel.lookUp("d");
    fails(Errno.ENOTEMPTY, () -> kernel.call(RMDIR, ROOT, "d"));
    kernel.call(UNLINK, directory, "f");
    assertThat(files.all()).containsOnlyKeys("d/");

    kernel.call(CREATE, directory, O_WRONLY, 0644, 0L, "new");
    fails(Errno.ENOTEMPTY, () -> kernel.call(RMDIR, ROOT, "d"));
    kernel.call(UNLINK, directory, "new");
    kernel.call(RMDIR, ROOT, "d");
    assertThat(files.all()).isEmpty();
  }

  @Test
  void aNodeIsKeptUntilEveryLookupIsForgotten() throws IOException {
    files.put("f", "");
    long node = kernel.lookUp("f");
    kernel.lookUp("f");
    kernel.call(FORGET, node, 1L);
    kernel.call(GETATTR, node);
    kernel.call(BATCH_FORGET, 0, 1, 0, node, 1L);

    fails(Errno.ESTALE, () -> kernel.call(GETATTR, node));
  }

  private static void fails(int errno, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(FuseException.class, it -> assertThat(it.errno()).isEqualTo(errno));
  }
}
