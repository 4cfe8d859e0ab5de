package io.lumeo.pools;

import io.lumeo.block.PageChecksums;
import io.lumeo.common.Sha256;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.volume.ChecksumManager;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Computes [io.lumeo.storage.VolumeDataAccess#recordedDigest]: the SHA-256 of the checksums of all
/// pages in their order, which does not depend on the pool's block size.
record RecordedChecksumDigest(ThinDevice device, ChecksumManager checksums) {

  /// Bounds the time for which a scan of mappings holds its lock.
  private static final long STEP_BYTES = 64 << 20;

  Optional<String> of(List<VolumeRange> ranges) throws IOException {
    var digest = Sha256.newDigest();
    for (var range : ranges) {
      if ((range.offset() | range.lengthBytes()) % PageChecksums.PAGE_BYTES != 0
          || range.end() > device.sizeBytes()) {
        return Optional.empty();
      }
      for (long at = range.offset(); at < range.end(); at += STEP_BYTES) {
        if (!add(at, Math.min(range.end(), at + STEP_BYTES), digest)) {
          return Optional.empty();
        }
      }
    }
    return Optional.of(HexFormat.of().formatHex(digest.digest()));
  }

  /// Returns whether all pages are mapped and have a checksum.
  private boolean add(long begin, long end, MessageDigest digest) throws IOException {
    record Block(long offset, long dataOffset) {}
    var blocks = new ArrayList<Block>();
    device.mappings(begin, end, (offset, dataOffset) -> blocks.add(new Block(offset, dataOffset)));
    long at = begin;
    for (var block : blocks) {
      long lengthBytes = Math.min(end, block.offset + device.preferredBlockBytes()) - at;
      var recorded =
          block.offset > at
              ? Optional.<int[]>empty()
              : checksums.recorded(block.dataOffset + at - block.offset, lengthBytes);
      if (recorded.isEmpty()) {
        return false;
      }
      var bytes = ByteBuffer.allocate(recorded.get().length * Integer.BYTES);
      bytes.asIntBuffer().put(recorded.get());
      digest.update(bytes);
      at += lengthBytes;
    }
    return at == end;
  }
}
