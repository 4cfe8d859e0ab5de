package io.lumeo.copies.restic;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.Sha256;
import io.lumeo.copies.restic.BlobIndex.BlobLocation;
import io.lumeo.copies.restic.BlobIndex.PackStatus;
import io.lumeo.storage.StorageSystemException;
import io.lumeo.storage.StorageSystemException.Damaged;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads blobs, and verifies each against its MAC and its ID. It takes no lock, so it works with
/// read-only credentials. With others, it marks a damaged pack for later backups. Thread-safe.
public final class BlobReader {
  private final ResticRepository repository;
  private volatile BlobIndex index;

  /// Whether the index may be replaced, because no lock keeps the packs in place.
  private final boolean reloads;

  /// The index files of the last reload.
  private @Nullable Set<ResticId> reloadedFiles;

  private interface BlobDecoder<T> {
    T decode(BlobLocation location, byte[] sealed) throws Damaged;
  }

  /// Receives the blobs of a snapshot.
  interface BlobVisitor {
    /// Returns whether to visit the children of a tree.
    boolean visit(BlobType type, ResticId id) throws StorageSystemException;

    void onUnreadableTree(ResticId id, Damaged error) throws StorageSystemException;
  }

  /// A reader for a caller that holds a lock.
  BlobReader(ResticRepository repository, BlobIndex index) {
    this(repository, index, false);
  }

  private BlobReader(ResticRepository repository, BlobIndex index, boolean reloads) {
    this.repository = repository;
    this.index = index;
    this.reloads = reloads;
  }

  /// Reads the repository's index. The reader can read the snapshots that were listed before, even
  /// if a prune moves their blobs.
  ///
  /// @throws StorageSystemException if the store is inaccessible
  public static BlobReader open(ResticRepository repository, ProgressMonitor progress)
      throws StorageSystemException {
    return new BlobReader(repository, new IndexLoader(repository, progress).loadUnchecked(), true);
  }

  /// Reads a blob of a file.
  ///
  /// @throws Damaged if it is missing or damaged
  public byte[] readData(ResticId id) throws StorageSystemException {
    return read(BlobType.DATA, id, this::decode);
  }

  /// Reads a directory.
  ///
  /// @throws Damaged if it is missing or damaged
  public List<TreeNode> readTree(ResticId id) throws StorageSystemException {
    return read(BlobType.TREE, id, this::decodeTree);
  }

  /// Visits a tree and everything below it.
  void walk(ResticId root, BlobVisitor visitor) throws StorageSystemException {
    var trees = new ArrayDeque<>(List.of(root));
    while (!trees.isEmpty()) {
      var tree = trees.pop();
      if (!visitor.visit(BlobType.TREE, tree)) {
        continue;
      }
      List<TreeNode> nodes = List.of();
      try {
        nodes = readTree(tree);
      } catch (Damaged e) {
        visitor.onUnreadableTree(tree, e);
      }
      for (var node : nodes) {
        Optional.ofNullable(node.subtree()).ifPresent(trees::push);
        for (var blob : node.content()) {
          visitor.visit(BlobType.DATA, blob);
        }
      }
    }
  }

  /// Whether the encrypted bytes are the blob.
  boolean isIntact(BlobLocation location, byte[] sealed) {
    try {
      var _ =
          location.entry().type() == BlobType.TREE
              ? decodeTree(location, sealed)
              : decode(location, sealed);
      return true;
    } catch (Damaged _) {
      return false;
    }
  }

  private <T> T read(BlobType type, ResticId id, BlobDecoder<T> decoder)
      throws StorageSystemException {
    while (true) {
      var current = index;
      try {
        var location =
            current
                .locate(type, id)
                .orElseThrow(() -> repository.damaged("index", "lacks blob " + id));
        var name = FileKind.PACK.key(location.pack().id());
        var sealed =
            repository
                .store()
                .getRange(name, location.entry().offset(), location.entry().lengthBytes())
                .orElseThrow(() -> repository.damaged(name, "is missing"));
        try {
          return decoder.decode(location, sealed);
        } catch (Damaged e) {
          markDamaged(current, location.pack(), e);
          throw e;
        }
      } catch (Damaged e) {
        if (!reloads || !reload(current)) {
          throw e;
        }
      }
    }
  }

  private void markDamaged(BlobIndex current, PackStatus pack, Damaged damage) {
    current.markDamaged(pack);
    try {
      repository.markDamaged(pack.id());
    } catch (StorageSystemException e) {
      damage.addSuppressed(e); // the credentials may be read-only
    }
  }

  /// Returns whether there is a newer index to try.
  private synchronized boolean reload(BlobIndex failed) throws StorageSystemException {
    if (index.equals(failed)) {
      var loader = new IndexLoader(repository, ProgressMonitor.none());
      if (loader.files().equals(reloadedFiles)) {
        return false;
      }
      index = loader.load();
      reloadedFiles = loader.files();
    }
    return true;
  }

  private byte[] decode(BlobLocation location, byte[] sealed) throws Damaged {
    var entry = location.entry();
    var content = repository.key().decrypt(sealed).orElseThrow(() -> damaged(location));
    try {
      content =
          entry.isCompressed() ? Zstd.decompress(content, entry.uncompressedBytes()) : content;
    } catch (ZstdException _) {
      throw damaged(location);
    }
    if (!ResticId.of(content).equals(entry.id())) {
      throw damaged(location);
    }
    return content;
  }

  private List<TreeNode> decodeTree(BlobLocation location, byte[] sealed) throws Damaged {
    var stored =
        new ByteArrayInputStream(
            repository.key().decrypt(sealed).orElseThrow(() -> damaged(location)));
    var digest = Sha256.newDigest();
    try (var in =
        new DigestInputStream(
            location.entry().isCompressed() ? new ZstdInputStreamNoFinalizer(stored) : stored,
            digest)) {
      var nodes = TreeCodec.read(in);
      in.transferTo(OutputStream.nullOutputStream());
      if (!ResticId.read(digest.digest()).equals(location.entry().id())) {
        throw damaged(location);
      }
      return nodes;
    } catch (IOException _) {
      throw damaged(location);
    }
  }

  private Damaged damaged(BlobLocation location) {
    return repository.damaged(FileKind.PACK.key(location.pack().id()), "is truncated or damaged");
  }
}
