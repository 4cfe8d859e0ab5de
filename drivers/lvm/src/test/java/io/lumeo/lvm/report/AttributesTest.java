package io.lumeo.lvm.report;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AttributesTest {

  @ParameterizedTest
  @CsvSource({
    "twi-aotz--, THIN_POOL, ACTIVE",
    "twi-aotzD-, THIN_POOL, ACTIVE",
    "twi-cotzM-, THIN_POOL, CHECK_NEEDED",
    "owi-a-tz--, ORIGIN, ACTIVE",
    "Vwi---tz-k, THIN, INACTIVE",
    "Vwi-aotzF-, THIN, ACTIVE",
    "swi-a-s---, SNAPSHOT, ACTIVE",
    "swi-I-s---, SNAPSHOT, INVALID",
    "swi-S-s---, SNAPSHOT, INVALID_SUSPENDED",
    "swi-m-s---, SNAPSHOT, MERGE_FAILED",
    "swi-M-s---, SNAPSHOT, MERGE_FAILED_SUSPENDED",
    "Owi-aotz--, ORIGIN_MERGING, ACTIVE",
    "Swi---tz--, SNAPSHOT_MERGING, INACTIVE",
    "twi-aotzp-, THIN_POOL, ACTIVE",
    "-wi-XX----, PLAIN, UNKNOWN",
    "-wi-s-----, PLAIN, SUSPENDED",
    "-wi-d-----, PLAIN, DEVICE_WITHOUT_TABLE",
    "-wi-i-----, PLAIN, INACTIVE_TABLE",
    "twi-C-tz--, THIN_POOL, CHECK_NEEDED_SUSPENDED",
    "Vwi-h-----, THIN, HISTORICAL",
    "rwi-a-r-r-, RAID, ACTIVE",
    "rwi-a-r-m-, RAID, ACTIVE",
    "rwi-a-r-w-, RAID, ACTIVE",
    "rwi-a-r-s-, RAID, ACTIVE",
    "rwi-a-r-R-, RAID, ACTIVE",
    "Rwi-a-r---, RAID_NOT_SYNCED, ACTIVE",
    "mwi-a-m---, MIRROR, ACTIVE",
    "Mwi-a-m---, MIRROR_NOT_SYNCED, ACTIVE",
    "Cwi-a-C-E-, CACHE, ACTIVE",
    "gwi-a-----, INTEGRITY, ACTIVE",
    "dwi-a-v-X-, VDO_POOL, ACTIVE",
    "Dwi-a-----, VDO_DATA, ACTIVE",
    "vwi-a-v---, VIRTUAL, ACTIVE",
    "Twi-ao----, THIN_POOL_DATA, ACTIVE",
    "ewi-------, METADATA, INACTIVE",
    "iwi-aor---, IMAGE, ACTIVE",
    "Iwi-aor---, IMAGE_OUT_OF_SYNC, ACTIVE",
    "lwi-aom---, MIRROR_LOG, ACTIVE",
    "pwC---m---, PVMOVE, INACTIVE",
    "cwi-a-----, CONVERTING, ACTIVE",
    "zwi-?---?-, OTHER, OTHER",
  })
  void theLettersOfAVolumeAreRead(String letters, String type, String state) {
    var attributes = of(letters);
    assertThat(attributes.isMove()).isEqualTo(type.equals("PVMOVE"));
    assertThat(attributes.isMergingOrigin()).isEqualTo(type.equals("ORIGIN_MERGING"));
    assertThat(attributes.isMergingSnapshot()).isEqualTo(type.equals("SNAPSHOT_MERGING"));
    assertThat(attributes.isInvalid()).isEqualTo(state.startsWith("INVALID"));
  }

  @Test
  void theAllocationPolicyIsItsOwnOrItsGroups() {
    var normal = VolumeGroupAttributes.parse("wz--n-");
    var contiguous = VolumeGroupAttributes.parse("wz--c-");
    assertThat(of("VRCmaotz-k").isContiguous(normal)).as("locked").isTrue();
    assertThat(of("-wc-a-----").isContiguous(normal)).isTrue();
    assertThat(of("-wi-a-----").isContiguous(contiguous)).isTrue();
    assertThat(of("-wi-a-----").isContiguous(normal)).isFalse();
    assertThat(of("-rlX-X-u--").isContiguous(contiguous)).isFalse();
  }

  @Test
  void anOlderOrEmptyStringIsReadAsFarAsItGoes() {
    assertThat(of("swi-I-").isInvalid()).isTrue();
    assertThat(of("").isInvalid()).isFalse();
  }

  @Test
  void theLettersOfAGroupAreRead() {
    var plain = VolumeGroupAttributes.parse("wz--n-");
    assertThat(plain.writable()).isTrue();
    assertThat(plain.exported() || plain.partial() || plain.clustered() || plain.shared())
        .isFalse();

    var odd = VolumeGroupAttributes.parse("r-xpas");
    assertThat(odd.writable()).isFalse();
    assertThat(odd.exported() && odd.partial() && odd.shared()).isTrue();
    assertThat(VolumeGroupAttributes.parse("wz--nc").clustered()).isTrue();
    assertThat(VolumeGroupAttributes.parse("wz--n-P")).isEqualTo(plain);
  }

  private static LogicalVolumeAttributes of(String letters) {
    return new LogicalVolumeAttributes(new LvmAttributeString(letters));
  }
}
