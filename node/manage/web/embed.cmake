# Writes a C header with the page and its scripts: cmake -DFROM=node/manage/web -DTO=page_bytes.h -P embed.cmake
# Files are handled in hexadecimal, because CMake's own text would lose brackets and semicolons.
function(replace_mark mark hex)
  string(HEX "@${mark}@" mark)
  string(REPLACE ${mark} ${hex} page ${page})
  set(page ${page} PARENT_SCOPE)
endfunction()

function(append_array name hex)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes ${hex})
  set(header "${header}static const unsigned char ${name}[] = {${bytes}0};\n" PARENT_SCOPE)
endfunction()

file(GLOB_RECURSE scripts RELATIVE ${FROM} ${FROM}/*.js)
foreach(script ${scripts})
  file(SHA256 ${FROM}/${script} sum)
  string(APPEND sums "${script} ${sum}\n")
endforeach()
string(SHA256 digest "${sums}")
string(SUBSTRING ${digest} 0 16 digest)

# The page names every module, so that the browser does not discover them one import after another.
foreach(script ${scripts})
  string(MAKE_C_IDENTIFIER "script_${script}" name)
  file(READ ${FROM}/${script} text HEX)
  append_array(${name} ${text})
  string(APPEND table "\t{\"/page/${digest}/${script}\", ${name}, sizeof ${name} - 1},\n")
  string(APPEND tags "<link rel=\"modulepreload\" href=\"page/${digest}/${script}\">\n")
endforeach()
string(HEX "${tags}<script type=\"module\" src=\"page/${digest}/main.js\"></script>" tags)

file(READ ${FROM}/page.css style HEX)
file(READ ${FROM}/page.html page HEX)
replace_mark(STYLE ${style})
replace_mark(SCRIPTS ${tags})
append_array(page_bytes ${page})
file(WRITE ${TO} "${header}static const struct page_script page_scripts[] = {\n${table}};\n")
