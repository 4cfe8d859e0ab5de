package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTree;
import io.lumeo.persistentdata.NodeView;
import io.lumeo.persistentdata.NodeVisitor;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.persistentdata.ValueType;
import io.lumeo.thin.DeviceDetails;
import io.lumeo.thin.ThinId;
import io.lumeo.thin.metadata.DetailsLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Reads the intact parts of a pool's top-level and device details trees, without the space maps.
final class DeviceTrees {
  private static final long CACHE_BYTES = 4L << 20;

  private final BTree topLevel;
  private final BTree details;

  /// The readable entries of a tree.
  ///
  /// @param damage the errors for the unreadable parts; empty if the tree is intact
  record Listing<T>(SortedMap<ThinId, T> devices, List<IOException> damage) {
    boolean isWhole() {
      return damage.isEmpty();
    }

    SortedMap<ThinId, T> requireWhole() throws IOException {
      if (!isWhole()) {
        throw damage.getFirst();
      }
      return devices;
    }
  }

  DeviceTrees(BlockDevice device, long metadataBlocks) throws IOException {
    var transaction = TransactionManager.openUncounted(device, metadataBlocks, CACHE_BYTES);
    topLevel = new BTree(transaction, ValueType.plain(Long.BYTES));
    details = new BTree(transaction, ValueType.plain(DetailsLayout.BYTES));
  }

  /// The root of each device's mapping tree.
  Listing<Long> roots(long root) throws IOException {
    return list(topLevel, root, (_, leaf, index) -> leaf.longValue(index));
  }

  Listing<DeviceDetails> details(long root) throws IOException {
    return list(
        details,
        root,
        (id, leaf, index) -> DetailsLayout.read(id, leaf.segment(), leaf.valueOffset(index)));
  }

  private interface Decoder<T> {
    T value(ThinId id, NodeView leaf, int index);
  }

  private static <T> Listing<T> list(BTree tree, long root, Decoder<T> decoder) throws IOException {
    var listing = new Listing<T>(new TreeMap<>(), new ArrayList<>());
    tree.walk(
        root,
        new NodeVisitor() {
          @Override
          public boolean visit(NodeView node, int depth) {
            for (int i = 0; node.isLeaf() && i < node.entryCount(); i++) {
              if (node.key(i) > ThinId.MAX) {
                listing
                    .damage()
                    .add(
                        new StorageException.Damaged(
                            "thin device %d has an id of more than 24 bits; check the metadata"
                                .formatted(node.key(i))));
                break;
              }
              var id = new ThinId((int) node.key(i));
              listing.devices().put(id, decoder.value(id, node, i));
            }
            return true;
          }

          @Override
          public void damaged(long block, long keyBegin, long keyEnd, IOException why) {
            listing.damage().add(why);
          }
        });
    return listing;
  }
}
