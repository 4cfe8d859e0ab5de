package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTree;
import io.lumeo.persistentdata.BTreeNodeView;
import io.lumeo.persistentdata.BTreeNodeVisitor;
import io.lumeo.persistentdata.BTreeValueType;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.thin.ThinDeviceDetails;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.metadata.DeviceDetailsLayout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Reads the intact parts of a pool's top-level and device details trees, without the space maps.
final class ThinDeviceListSalvager {
  private static final long CACHE_BYTES = 4L << 20;

  private final BTree topLevel;
  private final BTree details;

  /// The readable entries of a tree.
  ///
  /// @param damage the errors for the unreadable parts; empty if the tree is intact
  record DeviceListing<T>(SortedMap<ThinDeviceId, T> devices, List<IOException> damage) {
    boolean isComplete() {
      return damage.isEmpty();
    }

    SortedMap<ThinDeviceId, T> requireComplete() throws IOException {
      if (!isComplete()) {
        throw damage.getFirst();
      }
      return devices;
    }
  }

  ThinDeviceListSalvager(BlockDevice device, long metadataBlocks) throws IOException {
    var transaction = TransactionManager.openWithoutSpaceMap(device, metadataBlocks, CACHE_BYTES);
    topLevel = new BTree(transaction, BTreeValueType.plain(Long.BYTES));
    details = new BTree(transaction, BTreeValueType.plain(DeviceDetailsLayout.BYTES));
  }

  /// The root of each device's mapping tree.
  DeviceListing<Long> roots(long root) throws IOException {
    return list(topLevel, root, (_, leaf, index) -> leaf.longValue(index));
  }

  DeviceListing<ThinDeviceDetails> details(long root) throws IOException {
    return list(
        details,
        root,
        (id, leaf, index) -> DeviceDetailsLayout.read(id, leaf.segment(), leaf.valueOffset(index)));
  }

  private interface EntryDecoder<T> {
    T value(ThinDeviceId id, BTreeNodeView leaf, int index);
  }

  private static <T> DeviceListing<T> list(BTree tree, long root, EntryDecoder<T> decoder)
      throws IOException {
    var listing = new DeviceListing<T>(new TreeMap<>(), new ArrayList<>());
    tree.walk(
        root,
        new BTreeNodeVisitor() {
          @Override
          public boolean visit(BTreeNodeView node, int depth) {
            for (int i = 0; node.isLeaf() && i < node.entryCount(); i++) {
              if (node.key(i) > ThinDeviceId.MAX) {
                listing
                    .damage()
                    .add(
                        new StorageException.Damaged(
                            "thin device %d has an id of more than 24 bits; check the metadata"
                                .formatted(node.key(i))));
                break;
              }
              var id = new ThinDeviceId((int) node.key(i));
              listing.devices().put(id, decoder.value(id, node, i));
            }
            return true;
          }

          @Override
          public void onDamage(long block, long keyBegin, long keyEnd, IOException cause) {
            listing.damage().add(cause);
          }
        });
    return listing;
  }
}
