// The headers that nearly every BoringSSL source file includes. hack/build-debug precompiles them.
#ifdef __cplusplus
#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <limits>
#include <memory>
#include <mutex>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>
#if __has_include("CNIOBoringSSL.h")
#include "CNIOBoringSSL.h"
#endif
#endif
