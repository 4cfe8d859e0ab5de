package io.lumeo.lvm.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.lvm.inventory.BlkidResult;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BootReferenceFinderTest {
  private final BlkidResult probe =
      new BlkidResult(Map.of("UUID", "ab-12", "LABEL", "my data"), false);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /etc/fstab:UUID=ab-12 /srv ext4                  | UUID=ab-12 in /etc/fstab
          /etc/fstab:  UUID="ab-12" /srv ext4              | UUID=ab-12 in /etc/fstab
          /etc/fstab:/dev/disk/by-uuid/ab-12 /srv ext4     | UUID=ab-12 in /etc/fstab
          /etc/fstab:LABEL=my\\040data /srv ext4           | LABEL=my data in /etc/fstab
          /etc/crypttab:secret UUID=ab-12 none             | UUID=ab-12 in /etc/crypttab
          /proc/cmdline:ro root=UUID=ab-12                 | UUID=ab-12 in /proc/cmdline
          /proc/cmdline:rd.luks.uuid=luks-ab-12 quiet      | UUID=ab-12 in /proc/cmdline
          /etc/fstab: # UUID=ab-12 /srv ext4               | ''
          /etc/fstab:UUID=ab-123 /srv ext4                 | ''
          /etc/fstab:PARTLABEL=my\\040data /srv ext4       | ''
          """)
  void findsOnlyReferencesToTheVolume(String line, String reference) {
    assertThat(BootReferenceFinder.findIn(line, probe).orElse("")).isEqualTo(reference);
  }
}
