/**
 * What the server says of its alerts in English, by rule. `{pool}` is the pool as commands name it, `{volume}` a volume;
 * `{value}` is a plain number, `{share}` a share in percent, `{time}` a length of time; the rest are labels of the alert.
 */
export const alerts: Record<string, { title: string; meaning: string }> = {
  SnapshotFull: {
    title: '{host} 上的快照 {volume} 已用掉其存储区的 {share}',
    meaning: '达到 100% 时快照会失效，内容丢失；源卷不受影响。可以扩大存储区，不再需要时也可以删除快照。',
  },
  SnapshotStoreFullSoon: {
    title: '{host} 上快照 {volume} 的存储区可能在 {time}内写满',
    meaning: '按目前的增长，届时写满的可能性为十分之一。写满后快照会丢失，源卷不受影响。',
  },
  SnapshotStoreFillingFast: {
    title: '{host} 上快照 {volume} 的存储区正在快速写满',
    meaning: '写入速度远高于平时；存储区写满后，快照会丢失。请立即扩大。',
  },
  SnapshotInvalid: {
    title: '{host} 上的快照 {volume} 已失效',
    meaning: '存储区已溢出，快照内容无法恢复。源卷不受影响，但无法再回到那一时刻。请删除它，并用更大的存储区重新创建。',
  },
  SnapshotCleanUpFailed: {
    title: '策略 {policy} 无法删除 {host} 上的过期快照',
    meaning: '旧快照继续占用空间，存储池会比预计更早写满。已挂载或已导出的快照无法删除：卸载后，下次运行会删除它。',
  },
  PoolDataFull: {
    title: '{host} 上存储池 {pool} 的数据空间已用 {share}',
    meaning: '写满后，池中所有卷的写入都会等待并最终失败，即使卷本身看起来还有空间。',
  },
  PoolMetadataFull: {
    title: '{host} 上存储池 {pool} 的元数据空间已用 {share}',
    meaning: '写满后，无论还有多少数据空间，整个存储池都会变为只读并需要修复。',
  },
  PoolMetadataFillsFirst: {
    title: '{host} 上存储池 {pool} 的元数据空间只够其数据的 {share}',
    meaning: '元数据会先于数据写满，届时无论还有多少数据空间，整个存储池都会变为只读。',
  },
  PoolNeedsCheck: {
    title: '{host} 上的存储池 {pool} 需要检查元数据',
    meaning: '内核发现元数据有错误，在检查之前不再接受更改；卷可能现在或下次激活后变为只读。请先停止写入并卸载其中的卷。',
  },
  PoolReadOnly: {
    title: '{host} 上的存储池 {pool} 为只读',
    meaning: '池中所有卷的写入都会失败；多数情况下是元数据已满或无法写入。',
  },
  PoolOutOfSpace: {
    title: '{host} 上的存储池 {pool} 已没有空闲数据空间',
    meaning: '需要新空间的写入会等待，一分钟后失败；其上的文件系统可能变为只读。请扩大存储池，或删除可以舍弃的快照。',
  },
  PoolFailed: {
    title: '{host} 上的存储池 {pool} 已故障',
    meaning: '池中的卷都无法读写。修复之前请先备份元数据：再次修复可能丢失第一次保留下来的内容。',
  },
  ExtensionFailed: {
    title: '{host} 上的 {target} 无法扩容',
    meaning: '它本应扩容但没有成功，会继续趋于写满。请为卷组增加空间或手动扩容。',
  },
  GroupCannotExtend: {
    title: '{host} 上的卷组 {vg} 的空闲空间仅为下次扩容所需的 {share}',
    meaning: '下次自动扩容会小于设定的步长或失败，之后存储池或快照会写满。',
  },
  PoolNotWatched: {
    title: '{host} 上的存储池 {pool} 应由 LVM 扩容，但 LVM 不会执行',
    meaning: '只有当 LVM 的配置要求扩容且 dmeventd 在监控时，LVM 才会扩容：此存储池会一直写满。',
  },
  SelfExtensionBeyondLimit: {
    title: 'LVM 对 {host} 上存储池 {pool} 的下次扩容会超出扩容规则的限制',
    meaning: 'LVM 不知道最大值和预留空间。请为卷组增加空间、提高最大值，或改由 Lumeo 扩容（mode: managed）。',
  },
  PoolFullSoon: {
    title: '{host} 上的存储池 {pool} 可能在 {time}内写满',
    meaning: '按目前的增长，届时写满的可能性为十分之一。请计划扩容，或删除不再需要的内容。',
  },
  PoolFillingFast: {
    title: '{host} 上的存储池 {pool} 正在快速写满',
    meaning: '写入速度远高于平时；存储池写满后，其中所有卷的写入都会失败。请找到并停止写入者，或立即扩容。',
  },
  FileSystemFull: {
    title: '{host} 上的文件系统 {mountpoint} 仅剩 {share}',
    meaning: '写满后程序将无法写入，即使下层的卷组仍有空间。',
  },
  FileSystemFullSoon: {
    title: '{host} 上的文件系统 {mountpoint} 可能在 {time}内写满',
    meaning: '按目前的增长，届时写满的可能性为十分之一。请计划扩容，或删除不再需要的内容。',
  },
  FileSystemFillingFast: {
    title: '{host} 上的文件系统 {mountpoint} 正在快速写满',
    meaning: '写入速度远高于平时；写满后程序将无法写入。请找到并停止写入者，或立即扩容。',
  },
  PolicyMatchesNothing: {
    title: '策略 {policy} 没有选中任何主机的任何卷',
    meaning: '它没有保护任何内容：可能名称写错，或对象已删除或改名。请更正策略中的卷，或停用该策略。',
  },
  GrowthRuleMatchesNothing: {
    title: '扩容规则 {rule} 没有让任何主机上的任何对象扩容',
    meaning: '它所针对的对象会一直写满：可能名称写错、文件系统未挂载或已加密且未解锁，或更靠前的规则已适用于它。',
  },
  SnapshotsLeftBehind: {
    title: '策略 {policy} 在 {host} 上留下的 {value} 个快照无人删除',
    meaning: '该策略已不在配置中：这些快照会一直占用空间，直到有人删除。如果策略改了标识，请改回原来的标识。',
  },
  SnapshotRunFailed: {
    title: '策略 {policy} 在 {host} 上没有创建全部快照',
    meaning: '自上次运行以来的更改没有快照；下次运行按策略的时间表进行。',
  },
  PolicyOverdue: {
    title: '策略 {policy} 在 {host} 上已超过一个半周期没有成功运行',
    meaning: '最新的快照比承诺的更旧：此时若发生意外，损失会比应有的更多。',
  },
  VerificationFailed: {
    title: '无法证明 {host} 上策略 {policy} 的快照可读',
    meaning: '最新的快照可能毫无用处，源卷也可能已损坏：在重新验证之前请勿依赖它们，并保留较旧的快照。',
  },
  VerificationOld: {
    title: '{host} 上策略 {policy} 的快照已有 {time}未校验',
    meaning: '没有人知道这些快照能否恢复。',
  },
  CopyFailed: {
    title: '无法将 {host} 上策略 {policy} 的快照复制到 {target}',
    meaning: '如果 {host} 丢失，最后一个副本之后的内容也会丢失；至少每小时重试一次，并从中断处继续。',
  },
  CopyOld: {
    title: '{host} 上策略 {policy} 的快照在 {target} 上的最新副本已有 {time}之久',
    meaning: '如果 {host} 丢失，此后写入的内容也会丢失。请先确认快照仍在创建，再查看复制失败或缓慢的原因。',
  },
  DeviceMissing: {
    title: '{host} 上的卷组 {vg} 缺少 {value} 个设备',
    meaning: '其上的卷已丢失或没有冗余。请先恢复设备（线缆、多路径、电源），弄清其中内容之前不要运行 vgreduce --removemissing。',
  },
  HostDown: {
    title: '主机 {host} 没有响应',
    meaning: '其上的内容不再被监控、创建快照或扩容；它的其他告警保持原状。',
  },
  InventoryOld: {
    title: '主机 {host} 的信息已有 {time}未更新',
    meaning: '关于它的告警和预测反映的是过去的情况。常见原因是某条命令在等待失效的设备。',
  },
  MetricAbsent: { title: '没有任何主机被监控', meaning: '没有任何测量，因此也不会产生其他告警。' },
  IopsDropped: {
    title: '{host} 上的卷 {volume} 的操作数比平时此刻少 {share}',
    meaning: '请求仍在，但完成的比基线少：设备变慢、正在重建，或快照过多。',
  },
  LatencyHigh: {
    title: '{host} 上卷 {volume} 的每次操作耗时 {time}',
    meaning: '所有等待此卷的程序都会变慢。',
  },
  PlanUnfinished: {
    title: '{host} 上有 {value} 项变更已开始但未结束',
    meaning: '卷可能比其文件系统大，或某个步骤只完成了一半。代理会在可能时完成或撤销它。',
  },
  RecordBroken: {
    title: '操作记录已损坏或无法写入',
    meaning: '被修改、截断或重建过的记录不再可信；无法写入期间，不会更改任何主机。',
  },
  ChannelFailing: { title: '通知渠道 {channel} 无法接收消息', meaning: '依赖此渠道的人不会收到任何告警。' },
  TransactionIdMismatch: {
    title: 'LVM 元数据与存储池自身的元数据不属于同一时刻：{host} 上的 {object}',
    meaning: 'LVM 会拒绝对存储池的任何更改，停用后也无法再启动。请保持其处于活动状态，并先把数据复制出去。',
  },
  DeviceDuplicate: {
    title: '两个设备自称是同一个物理卷：{host} 上的 {object}',
    meaning: 'LVM 不会更改它们所在的卷组，下次启动时还可能选中另一个设备。',
  },
  DeviceShrunk: {
    title: '设备比其物理卷小：{host} 上的 {object}',
    meaning: '超出设备末尾的内容无法读取，延伸到那里的卷无法启动。',
  },
  DeviceMismatch: {
    title: '活动卷所用的设备与 LVM 找到的不同：{host} 上的 {object}',
    meaning: '下次激活后，卷会显示另一个设备上的内容，而那可能是旧数据。',
  },
  DeviceOrphaned: {
    title: '找不到设备所属卷组的元数据：{host} 上的 {object}',
    meaning: '设备看似空闲，实则不是：其上的卷无法访问。',
  },
  DeviceOffline: {
    title: '卷组下的设备已离线、被阻塞或已挂起：{host} 上的 {object}',
    meaning: '没有其他副本或路径的读写会等待或失败。',
  },
  DeviceReadOnly: {
    title: '卷组下的设备无法写入：{host} 上的 {object}',
    meaning: '其上的卷无法以可写方式启动，卷组也无法更改。',
  },
  DeviceFileDeleted: {
    title: '回环设备的文件已被删除：{host} 上的 {object}',
    meaning: '回环设备分离或主机停机后，其上的全部内容都会丢失。',
  },
  GroupMetadataDamaged: {
    title: '设备上的 LVM 元数据副本无法读取：{host} 上的 {object}',
    meaning: '磁盘正在损坏，或有其他程序在写入它。最后一份完好的副本丢失后，卷组也会丢失。',
  },
  VolumeFailed: {
    title: '卷已故障：{host} 上的 {object}',
    meaning: '其内容无法完整读取，或写入会失败。',
  },
  MergeFailed: {
    title: '快照未能合并到源卷：{host} 上的 {object}',
    meaning: '源卷可能一半属于某一时刻，一半属于另一时刻：请从别处恢复。',
  },
  VolumeSuspended: {
    title: '卷已挂起：{host} 上的 {object}',
    meaning: '对它的每次写入都会等待，随后的 LVM 命令也一样。',
  },
  VolumeDegraded: {
    title: '镜像卷的一个副本丢失或落后：{host} 上的 {object}',
    meaning: '再发生一次故障，其上的全部内容都会丢失。',
  },
  ArrayDegraded: {
    title: '卷组下的 MD RAID 缺少磁盘：{host} 上的 {object}',
    meaning: '再发生一次故障就可能丢失全部内容，而在此之前 LVM 毫无察觉。',
  },
  PathFailed: {
    title: '多路径设备丢失了一条路径：{host} 上的 {object}',
    meaning: '最后一条路径失效后，所有读写都会等待或失败。',
  },
  DeviceReturned: {
    title: '设备已恢复，但卷组在它缺席时已被更改：{host} 上的 {object}',
    meaning: 'LVM 仍把它当作缺失；它也可能存有旧元数据，以及已移除卷的唯一副本。',
  },
  GroupMetadataStale: {
    title: '设备上的 LVM 元数据已过时：{host} 上的 {object}',
    meaning: '如果设备被还原到了较早的状态，其数据也同样陈旧。',
  },
  GroupNameDuplicate: {
    title: '多个卷组同名：{host} 上的 {object}',
    meaning: '无法按该名称更改其中任何一个，下次启动时还可能激活错误的卷组。',
  },
  DevicesFileStale: {
    title: 'LVM 设备文件中列出的设备找不到：{host} 上的 {object}',
    meaning: '如果磁盘只是换了标识（例如在克隆的机器上），LVM 就看不到它的卷组了。',
  },
  MonitorNotRunning: {
    title: 'LVM 应自动扩容，但 dmeventd 没有在监控：{host}',
    meaning: '无论阈值如何，此后激活的对象都不会被扩容。',
  },
  PoolNotExtended: {
    title: '存储池已超过阈值却未扩容：{host} 上的 {object}',
    meaning: '扩容失败了，或 dmeventd 看不到该存储池；它会被写满。',
  },
  PoolOverProvisioned: {
    title: '存储池承诺的空间多于其实际空间：{host} 上的 {object}',
    meaning: '如果没有人及时扩容，它会先于其中的卷写满。',
  },
  NoMetadataSpare: {
    title: '卷组没有用于修复存储池元数据的备用空间：{host} 上的 {object}',
    meaning: '元数据需要修复时，已满的卷组将无处存放它们。',
  },
  SnapshotsRefused: {
    title: 'LVM 会拒绝下一个精简快照：{host} 上的 {object}',
    meaning: '下一个快照，无论手动创建还是由策略创建，都会失败。',
  },
  SnapshotNotExtended: {
    title: '传统快照的存储区不会被自动扩容：{host} 上的 {object}',
    meaning: '源卷的变化量超过存储区容量后，快照就会丢失。',
  },
  FileSystemBehind: {
    title: '卷比其文件系统大：{host} 上的 {object}',
    meaning: '卷已扩容而文件系统没有：多出的空间用不上。',
  },
  ExtensionBlocked: {
    title: '卷快写满了，但因有传统快照而无法扩容：{host} 上的 {object}',
    meaning: '需要扩容时，必须先删除快照，或停止使用该卷。',
  },
  MergeWaiting: {
    title: '合并在等待源卷关闭：{host} 上的 {object}',
    meaning: '合并在下次发现源卷已关闭的激活时生效；在此之前写入源卷的内容都会被丢弃。',
  },
  MoveUnfinished: {
    title: '数据迁移正在进行或已中断：{host} 上的 {object}',
    meaning: '如果现在没有 pvmove 在运行，说明它被中断了，所迁移的卷处于锁定状态。',
  },
  ClassicSnapshotOfThin: {
    title: '精简卷有一个传统快照：{host} 上的 {object}',
    meaning: '它会复制被覆盖的内容，还可能溢出；精简快照则两者都不会。',
  },
  TooManyClassicSnapshots: {
    title: '卷的传统快照过多：{host} 上的 {object}',
    meaning: '每次写入新位置，都要为每个快照复制一次。',
  },
  SnapshotOld: {
    title: '快照已很旧，且无人保留：{host} 上的 {object}',
    meaning: '它占着源卷此后更改过的每个块；传统快照还会拖慢源卷的每次写入。',
  },
  SnapshotFromTheFuture: {
    title: '快照的时间在未来：{host} 上的 {object}',
    meaning: '当时或现在的时钟有误；保留策略不会处理这样的快照。',
  },
  AmbiguousAtBoot: {
    title: '启动时无法区分卷与其快照或克隆：{host} 上的 {object}',
    meaning: '主机可能挂载后者，得到较早时刻的数据。',
  },
  ActivationSkipped: {
    title: '卷在下次启动后不会被激活：{host} 上的 {object}',
    meaning: '下次启动后它不会出现；用 LVM 激活它会报告成功，却什么也不做。',
  },
  SignaturesAmbiguous: {
    title: '卷上有多个文件系统的签名：{host} 上的 {object}',
    meaning: '挂载或扩容哪一个只能靠猜；mount 和 Lumeo 都不会接受它。',
  },
  MountedReadOnly: {
    title: '可写的卷被挂载为只读：{host} 上的 {object}',
    meaning: '如果这并非本意，说明文件系统遇到错误后停止了写入：请查看内核日志，卸载并检查它。',
  },
  GroupFull: {
    title: '卷组没有空闲空间：{host} 上的 {object}',
    meaning: '其中的对象都无法扩容，也无法创建传统快照；其中的精简池和快照会被写满。',
  },
  GroupMetadataFull: {
    title: '卷组的 LVM 元数据区快满了：{host} 上的 {object}',
    meaning: '每个卷和快照都占用一部分；写满后，任何更改都会被拒绝。',
  },
  GroupNameTooLong: {
    title: '卷组名称太长，容不下快照名称：{host} 上的 {object}',
    meaning: '任何策略都无法在其中创建快照。',
  },
  BackupsOff: {
    title: 'LVM 不备份其元数据：{host}',
    meaning: '卷组设备的标签被覆盖后，将无从得知各个卷的位置。',
  },
  BackupOutdated: {
    title: '卷组元数据的备份已过时：{host} 上的 {object}',
    meaning: '设备标签被覆盖后，备份之后创建的内容将无法找回。除非备份目录已满或不可写，LVM 会自行更新备份。',
  },
  ArchiveCrowded: {
    title: 'LVM 的元数据归档中有数千个文件：{host} 上的 {object}',
    meaning: '每次更改 LVM 都会添加两个文件，并读取所有文件名。',
  },
  GroupNotUsable: {
    title: '卷组已导出，或属于其他主机：{host} 上的 {object}',
    meaning: '其中的内容不会在这里使用或管理。',
  },
  DeviceGrown: {
    title: '设备比 LVM 所知的更大：{host} 上的 {object}',
    meaning: '设备已被扩大，但卷组还不知道。',
  },
  DeviceNotAllocatable: {
    title: '卷组计入了不允许使用的空闲空间：{host} 上的 {object}',
    meaning: '卷组实际可分配的空间比它报告的少。',
  },
  DiscardsIgnored: {
    title: '存储池忽略丢弃请求：{host} 上的 {object}',
    meaning: '文件系统释放的空间不会归还，存储池只会越来越满；更改此设置前必须先停用它。',
  },
  MetadataSnapshotHeld: {
    title: '元数据快照被占用且未释放：{host} 上的 {object}',
    meaning: '释放之前，被替换的元数据块会一直占用空间。如果现在没有 thin_delta 或 thin_ls 在运行，说明它被中断了。',
  },
  PoolInactive: {
    title: '存储池未激活：{host} 上的 {object}',
    meaning: '看不到它的使用量，也不知道它能否启动。',
  },
  TrashExpired: {
    title: '回收站中的卷已过期：{host} 上的 {object}',
    meaning: '清除之前，它会一直占用空间。',
  },
  InspectionLeft: {
    title: '校验用的克隆被遗留下来：{host} 上的 {object}',
    meaning: '如果现在没有校验在运行，说明它被中断了：该克隆占着快照的块。',
  },
  RepairCopyKept: {
    title: '修复之前的元数据仍然保留着：{host} 上的 {object}',
    meaning: '这是唯一的退路。请保留它，直到池中的所有内容都检查完毕。',
  },
  ToolWarning: {
    title: '主机上的工具发出了警告：{host}',
    meaning: '这是主机自己的工具给出的信息。',
  },
};
