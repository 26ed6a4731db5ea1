/* The further keys of systemd 252 to 257. Their names tell a misspelt key from one that the caller
 * does not use. `systemd --dump-configuration-items` lists them. */
#include "base/macros.h"
#include "impl.h"

/* Each of these follows `Condition` or `Assert`. */
static const char conditions[] =
    "ACPower Architecture CPUFeature CPUPressure CPUs Capability ControlGroupController "
    "Credential DirectoryNotEmpty Environment FileIsExecutable FileNotEmpty Firmware FirstBoot "
    "Group Host IOPressure KernelCommandLine KernelVersion Memory MemoryPressure NeedsUpdate "
    "OSRelease PathExists PathExistsGlob PathIsDirectory PathIsEncrypted PathIsMountPoint "
    "PathIsReadWrite PathIsSymbolicLink Security User Virtualization";

static const struct {
    const char *sections;
    const char *names;
} keys[] = {
    {"[Unit] [Service]", "FailureAction RebootArgument StartLimitAction"},
    {"[Unit]",
     "AllowIsolate BindTo CollectMode DefaultDependencies Documentation FailureActionExitStatus "
     "IgnoreOnIsolate JobRunningTimeoutSec JobTimeoutAction JobTimeoutRebootArgument "
     "JobTimeoutSec JoinsNamespaceOf OnFailure OnFailureIsolate OnFailureJobMode OnSuccess "
     "OnSuccessJobMode PropagateReloadFrom PropagateReloadTo PropagatesReloadTo "
     "PropagatesStopTo RefuseManualStart RefuseManualStop ReloadPropagatedFrom "
     "RequiresMountsFor RequiresOverridable Requisite RequisiteOverridable SourcePath "
     "StopPropagatedFrom StopWhenUnneeded SuccessAction SuccessActionExitStatus "
     "SurviveFinalKillSignal Upholds WantsMountsFor"},
    {"[Service]",
     "AllowedCPUs AllowedMemoryNodes AppArmorProfile BPFProgram BindLogSockets BindPaths "
     "BindReadOnlyPaths BlockIOAccounting BlockIODeviceWeight BlockIOReadBandwidth "
     "BlockIOWeight BlockIOWriteBandwidth BusName CPUAccounting CPUAffinity CPUQuota "
     "CPUQuotaPeriodSec CPUSchedulingPolicy CPUSchedulingPriority CPUSchedulingResetOnFork "
     "CPUShares CPUWeight CoredumpFilter CoredumpReceive DefaultMemoryLow DefaultMemoryMin "
     "DefaultStartupMemoryLow Delegate DelegateSubgroup DeviceAllow DevicePolicy "
     "DisableControllers ExecPaths ExecSearchPath ExitType ExtensionDirectories "
     "ExtensionImagePolicy ExtensionImages FileDescriptorStoreMax FileDescriptorStorePreserve "
     "FinalKillSignal GuessMainPID IOAccounting IODeviceLatencyTargetSec IODeviceWeight "
     "IOReadBandwidthMax IOReadIOPSMax IOSchedulingClass IOSchedulingPriority IOWeight "
     "IOWriteBandwidthMax IOWriteIOPSMax IPAccounting IPAddressAllow IPAddressDeny "
     "IPCNamespacePath IPEgressFilterPath IPIngressFilterPath IgnoreSIGPIPE ImportCredential "
     "KeyringMode KillSignal LimitAS LimitCORE LimitCPU LimitDATA LimitLOCKS LimitMEMLOCK "
     "LimitMSGQUEUE LimitNICE LimitRSS LimitRTPRIO LimitRTTIME LoadCredential "
     "LoadCredentialEncrypted LockPersonality LogExtraFields LogFilterPatterns LogLevelMax "
     "LogNamespace LogRateLimitBurst LogRateLimitIntervalSec ManagedOOMMemoryPressure "
     "ManagedOOMMemoryPressureDurationSec ManagedOOMMemoryPressureLimit ManagedOOMPreference "
     "ManagedOOMSwap MemoryAccounting MemoryDenyWriteExecute MemoryKSM MemoryLow MemoryMin "
     "MemoryPressureThresholdSec MemoryPressureWatch MemorySwapMax MemoryZSwapMax "
     "MemoryZSwapWriteback MountAPIVFS MountFlags MountImagePolicy MountImages NFTSet NUMAMask "
     "NUMAPolicy NetworkNamespacePath NoExecPaths NonBlocking OOMPolicy OpenFile PAMName "
     "PassEnvironment Personality PrivateDevices PrivateIPC PrivateMounts PrivatePIDs "
     "ProcSubset ProtectClock ProtectControlGroups ProtectHostname ProtectKernelLogs "
     "ProtectKernelModules ProtectKernelTunables ProtectProc ReloadSignal RemoveIPC "
     "RestartForceExitStatus RestartKillSignal RestartMaxDelaySec RestartMode "
     "RestartPreventExitStatus RestartSteps RestrictFileSystems RestrictNamespaces "
     "RestrictNetworkInterfaces RestrictRealtime RestrictSUIDSGID RootDirectory "
     "RootDirectoryStartOnly RootEphemeral RootHash RootHashSignature RootImage "
     "RootImageOptions RootImagePolicy RootVerity RuntimeMaxSec RuntimeRandomizedExtraSec "
     "SELinuxContext SendSIGHUP SendSIGKILL SetCredential SetCredentialEncrypted "
     "SetLoginEnvironment Slice SmackProcessLabel SocketBindAllow SocketBindDeny Sockets "
     "StandardInputData StandardInputText StartupAllowedCPUs StartupAllowedMemoryNodes "
     "StartupBlockIOWeight StartupCPUShares StartupCPUWeight StartupIOWeight StartupMemoryHigh "
     "StartupMemoryLow StartupMemoryMax StartupMemorySwapMax StartupMemoryZSwapMax "
     "SuccessExitStatus SyslogFacility SyslogLevel SyslogLevelPrefix SystemCallArchitectures "
     "SystemCallErrorNumber SystemCallLog TTYColumns TTYPath TTYReset TTYRows TTYVHangup "
     "TTYVTDisallocate TasksAccounting TemporaryFileSystem TimeoutAbortSec TimeoutCleanSec "
     "TimeoutStartFailureMode TimeoutStopFailureMode TimerSlackNSec USBFunctionDescriptors "
     "USBFunctionStrings UtmpIdentifier UtmpMode WatchdogSec WatchdogSignal"},
    {"[Install]", "DefaultInstance UpheldBy"},
};

static bool is_condition(const char *key, const char *prefix)
{
    return slice_starts_with(slice_str(key), prefix) &&
           systemd_list_has(conditions, key + strlen(prefix));
}

const char *systemd_other_key_sections(const char *key)
{
    for (size_t i = 0; i < COUNT(keys); i++) {
        if (systemd_list_has(keys[i].names, key)) {
            return keys[i].sections;
        }
    }
    return is_condition(key, "Condition") || is_condition(key, "Assert") ? "[Unit]" : NULL;
}
