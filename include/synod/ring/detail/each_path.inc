// SPDX-License-Identifier: BSL-1.0
// Compiles the file that SYNOD_KERNELS names once for each vector path, in that path's namespace.
//
// A template cannot do this, because its instruction set is fixed where it is defined. For the same
// reason, kernels must not pass vectors by value to lambdas or to functions of other files.

#define SYNOD_LANEWISE SYNOD_ALWAYS_INLINE SYNOD_KERNEL

#if defined(SYNOD_X86)
#define SYNOD_LANES 8
#define SYNOD_KERNEL SYNOD_X86_TARGET("avx2") inline
namespace synod::inline SYNOD_ABI::detail::avx2 {
#include SYNOD_KERNELS
}
#undef SYNOD_LANES
#undef SYNOD_KERNEL

#define SYNOD_LANES 16
#define SYNOD_KERNEL SYNOD_X86_TARGET("avx512bw,avx512dq,avx512vl") inline
namespace synod::inline SYNOD_ABI::detail::avx512 {
#include SYNOD_KERNELS
}
#elif defined(SYNOD_NEON)
#define SYNOD_LANES 4
#define SYNOD_KERNEL inline
namespace synod::inline SYNOD_ABI::detail::neon {
#include SYNOD_KERNELS
}
#endif

#undef SYNOD_LANES
#undef SYNOD_KERNEL
#undef SYNOD_LANEWISE
#undef SYNOD_KERNELS
