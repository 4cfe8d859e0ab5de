import type { Words } from './index.ts';

/** Chinese for what the server says in English, made from its structured data. Alerts are in `zh-alerts.ts`. */

const lost = ({ name }: { name: string }): string => `${name} 将被永久删除，无法恢复；其独占的空间立即释放。`;

/** What a plan does, by the kind of its change. */
export const changes: Words['changeTexts'] = {
  'create-volume': ({ name, size }) => `将创建大小为 ${size} 的卷 ${name}。`,
  'create-snapshot': ({ name, other }) => `将创建快照 ${other}，保存 ${name} 此刻的内容。`,
  'create-clone': ({ name, other }) => `将创建可写卷 ${other}，其初始内容与 ${name} 相同，两者共享数据块。`,
  'extend-volume': ({ name, size }) => `${name} 将扩大到 ${size}。`,
  'grow-file-system': ({ name }) => `${name} 上的文件系统将扩大到整个卷。`,
  'extend-snapshot-store': ({ name, size }) => `快照 ${name} 的存储区将扩大到 ${size}。`,
  'extend-pool-data': ({ name, size }) => `${name} 的数据空间将扩大到 ${size}。`,
  'extend-pool-metadata': ({ name, size }) => `${name} 的元数据空间将扩大到 ${size}。`,
  'add-devices': ({ name }) => `将为 ${name} 添加一个空闲设备。`,
  'repair-pool-metadata': ({ name }) => `${name} 的元数据将被替换为其中仍可读取的部分。`,
  'set-discards': ({ name }) => `${name} 将把文件系统释放的数据块收回。`,
  'set-self-extension': ({ name }) => `${name} 将在快写满时自动扩容。`,
  activate: ({ name }) => `${name} 将被激活。`,
  maintain: ({ name }) => `将对 ${name} 执行例行维护，不涉及数据。`,
  'roll-back': ({ name, other, isKept }) =>
    `${name} 将变为 ${other} 中的内容；${isKept ? '当前内容会先保存到一个快照中' : '当前内容将丢失'}。`,
  trim: ({ name }) => `${name} 不再使用的数据块将归还给存储池。`,
  lock: ({ name }) => `${name} 将被锁定，解锁之前无法读写。`,
  unlock: ({ name }) => `${name} 将被解锁，之后可以读写。`,
  rename: ({ name, other }) => `${name} 将改名为 ${other}。`,
  'set-tags': ({ name, other }) => `${name} 的标签将变为：${other || '无'}。`,
  trash: ({ name }) => `${name} 将移入回收站，在那里无法使用。`,
  'restore-from-trash': ({ name }) => `${name} 将以原来的名称从回收站恢复。`,
  purge: lost,
  delete: lost,
};

const LOG = '请查看服务器的日志。';
const LATER = '请稍后重试。';
const RELOAD = '请重新加载页面后重试。';

/** By the type of the problem. */
export const problems: Words['problemTexts'] = {
  'out-of-range': { title: '超出设备范围', meaning: '请检查位置和大小。' },
  'invalid-argument': { title: '输入无效', meaning: '请检查名称、大小等输入。' },
  'not-found': { title: '未找到', meaning: '它可能已被删除或改名。' },
  'already-exists': { title: '名称已存在', meaning: '请换一个名称。' },
  busy: { title: '正在使用', meaning: '请先停止使用它，或稍后重试。' },
  denied: { title: '没有权限', meaning: '请联系管理员。' },
  'read-only': { title: '不接受写入', meaning: '请先处理该存储池的告警。' },
  unsupported: { title: '无法执行', meaning: '该系统不支持此操作。' },
  refused: { title: '已被拒绝', meaning: '此操作可能丢失数据，或在该系统上会失败。' },
  moved: { title: '存储池已变化', meaning: '未做任何更改。请重新打开对话框，查看新的计划。' },
  'command-failed': { title: '系统命令失败', meaning: '请查看审计记录中的命令及其输出。' },
  partial: { title: '只完成了一部分', meaning: '请查看审计记录，并完成或撤销该变更。' },
  'out-of-space': { title: '空间不足', meaning: '请选择更小的大小、扩容，或清理回收站。' },
  damaged: { title: '已损坏', meaning: '请停止写入并检查存储池。' },
  failed: { title: '操作失败', meaning: '请查看该主机的状态和审计记录。' },
  'io-error': { title: '读写失败', meaning: LOG },
  internal: { title: 'Lumeo 内部错误', meaning: LOG },
  unauthorized: { title: '未登录', meaning: '用户名或密码不正确，或者登录链接已失效。' },
  'foreign-host': { title: '主机名不符', meaning: '请使用服务器配置的地址访问。' },
  'method-not-allowed': { title: '不允许的请求方法', meaning: RELOAD },
  'unsupported-media-type': { title: '请求不是 JSON', meaning: RELOAD },
  'too-large': { title: '请求过大', meaning: '请缩短内容。' },
  'too-many': { title: '尝试次数过多', meaning: LATER },
  'deadline-exceeded': { title: '处理超时', meaning: LATER },
  'still-running': { title: '尚未完成', meaning: '它仍在进行，请查看“任务”页面。' },
  'provider-unavailable': { title: '无法连接身份提供方', meaning: LATER },
  changed: { title: '已被他人修改', meaning: RELOAD },
  'key-reused': { title: '请求标识重复', meaning: RELOAD },
  'bad-request': { title: '无法理解的请求', meaning: RELOAD },
};
