package io.lumeo.persistentdata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class MetadataBlockChecksumTest {
  private final MemorySegment block =
      MemorySegment.ofArray(new byte[TransactionManager.BLOCK_BYTES]);

  /// The kernel's checksums of 4092 zero bytes.
  @ParameterizedTest
  @CsvSource({
    "SUPERBLOCK, 58cfd397",
    "BTREE_NODE, 58cc7e82",
    "INDEX, 58cfd54f",
    "BITMAP, 58ce0b1a"
  })
  void anEmptyBlockHasTheKernelsChecksum(MetadataBlockKind kind, String checksum) {
    MetadataBlockChecksum.seal(block, 0, kind);

    assertThat(block.get(LittleEndian.U32, 0)).hasToString("" + (int) Long.parseLong(checksum, 16));
  }

  @ParameterizedTest
  @EnumSource
  void aSealedBlockIsVerifiedAndKnowsItsKind(MetadataBlockKind kind) throws Exception {
    block.set(LittleEndian.U64, 1000, 0x1234_5678L);
    MetadataBlockChecksum.seal(block, 77, kind);

    MetadataBlockChecksum.verify(block, 77, kind);
    assertThat(MetadataBlockChecksum.kindOf(block)).isEqualTo(kind);
    assertThat(block.get(LittleEndian.U64, MetadataBlockHeader.BLOCK_NUMBER)).isEqualTo(77);
  }

  @Test
  void everyFlippedBitIsDetected() {
    MetadataBlockChecksum.seal(block, 5, MetadataBlockKind.BITMAP);
    for (int bit = 0; bit < TransactionManager.BLOCK_BYTES * 8; bit += 7) {
      flip(bit);
      assertThatThrownBy(() -> MetadataBlockChecksum.verify(block, 5, MetadataBlockKind.BITMAP))
          .isInstanceOf(StorageException.Damaged.class)
          .hasMessageContaining("metadata block 5 is damaged: checksum mismatch");
      flip(bit);
    }
  }

  private void flip(int bit) {
    byte old = block.get(ValueLayout.JAVA_BYTE, bit / 8);
    block.set(ValueLayout.JAVA_BYTE, bit / 8, (byte) (old ^ (1 << (bit % 8))));
  }

  @Test
  void misplacedBlockIsDetected() {
    MetadataBlockChecksum.seal(block, 5, MetadataBlockKind.BTREE_NODE);

    assertThatThrownBy(() -> MetadataBlockChecksum.verify(block, 6, MetadataBlockKind.BTREE_NODE))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("metadata block 6 has the content of block 5");
  }

  @Test
  void wrongKindIsReported() {
    MetadataBlockChecksum.seal(block, 5, MetadataBlockKind.INDEX);

    assertThatThrownBy(() -> MetadataBlockChecksum.verify(block, 5, MetadataBlockKind.BTREE_NODE))
        .isInstanceOf(StorageException.Damaged.class)
        .hasMessageContaining("is a space-map index, expected a B-tree node");
  }

  @Test
  void noiseHasNoKind() {
    block.fill((byte) 0x5a);

    assertThat(MetadataBlockChecksum.kindOf(block)).isNull();
  }
}
